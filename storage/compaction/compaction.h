#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/records/record_reader.h"
#include "storage/aborted_index.h"
#include "storage/compaction/key_map.h"
#include "storage/compaction/segment_rewrite.h"
#include "storage/file_system.h"
#include "storage/log/log_config.h"
#include "storage/segment/log_segment.h"

/// Log compaction keeps only the last record of each key. It has three steps, like truncation:
/// LogCompactor::begin_pass on the log's loop; Compaction::run on any thread, because its I/O takes
/// long; LogCompactor::replace on the loop again, once for each finished segment.
///
/// Offsets and the end offset of a segment never change. An empty batch is kept if it holds
/// information that its neighbours do not: the end of a segment, the start of a leader epoch, or a
/// producer's state.
///
/// Records of aborted transactions are removed, and never count as the last of their key. A marker
/// is removed like a tombstone, once no record of its transaction is left.
namespace millrace::storage {

struct CompactionPlan {
  struct Source {
    std::shared_ptr<SegmentFiles> files;
    std::uint64_t bytes;
    Offset end_offset;
  };

  TopicPartitionId id;
  std::string directory;
  std::vector<Source> segments;  // from the log's first one on; their files are complete and synced
  Offset log_start;
  Offset compacted_end;  // below it no key has two records
  Offset purge_end;      // tombstones below it are removed too
  std::vector<Offset>
      producer_batch_ends;  // last offsets of batches that producers may retry; sorted
  LogConfig config;
  std::uint64_t first_number;  // see compacted_suffix
  std::vector<AbortedTransaction> aborted{};
  /// For each known producer: its markers from this offset on are kept, as they hold its epochs.
  std::map<ProducerId, Offset> last_markers{};
  /// The value of CompactionMarks::purged_end once a marker is removed; kNoOffset keeps all
  /// markers. Markers are not removed in offset order, so this is above the log's current value:
  /// otherwise a follower would not notice the removal.
  Offset purged_end_after_marker = kNoOffset;
};

/// A compacted segment that may replace one or more old segments.
struct Replacement {
  std::uint64_t pass;                                            // CompactionPlan::first_number
  std::uint64_t number;                                          // of its files
  std::vector<std::shared_ptr<SegmentFiles>> replaced;           // consecutive
  std::vector<std::shared_ptr<const SegmentIndex>> old_indexes;  // of `replaced`
  LogSegment segment;
  CompactionMarks marks;
};

/// Throttles background I/O.
class Pace {
 public:
  virtual ~Pace() = default;
  /// Accounts for bytes that were read or written. May block. Returns false if the work must stop.
  virtual bool spend(std::uint64_t bytes) = 0;
};

/// One compaction pass over one log. Has one owner at a time, which may change between calls.
class Compaction {
 public:
  /// `key_map_bytes`: memory for the keys; a pass covers as many as fit. Requires: the plan has
  /// segments.
  Compaction(CompactionPlan plan, std::size_t key_map_bytes);

  [[nodiscard]] const TopicPartitionId& id() const { return plan_.id; }
  [[nodiscard]] std::uint64_t number() const { return plan_.first_number; }

  /// Returns the next finished segment; nothing after the last. Blocks. Errors: kCorruptMessage (a
  /// corrupt batch, with file and position), kNoSpace, kIo, kShuttingDown (`pace` has stopped the
  /// pass). An error ends the pass; the segments that were returned before stay valid.
  ///
  /// Once the disk is full, segments are rewritten one by one into space from the reserve, and
  /// tombstones are kept. Segments that do not fit are skipped, and the pass ends with kNoSpace.
  Result<std::optional<Replacement>> run(FileSystem& files, Pace& pace);

  /// Below this offset no key has two records once all replacements are installed. Requires: run()
  /// has returned nothing.
  [[nodiscard]] Offset end() const { return end_; }
  /// After an error: the base offset of the segment that could not be read, if that was the cause.
  [[nodiscard]] const std::optional<Offset>& unreadable() const { return unreadable_; }
  /// What was read and written since the last call.
  struct Work {
    std::uint64_t bytes_read = 0;
    std::uint64_t bytes_written = 0;
  };
  Work take_work() { return std::exchange(work_, {}); }

 private:
  using Source = CompactionPlan::Source;
  using OnBatch = std::function<Result<bool>(const kafka::BatchHeader&, ByteView)>;

  Status read_keys(FileSystem& files, Pace& pace);
  Status for_each_batch(FileSystem& files, const Source& source,
                        const std::shared_ptr<const SegmentIndex>& index, Offset from, Pace& pace,
                        const OnBatch& on_batch);
  Status spend(Pace& pace, std::uint64_t bytes);
  Result<std::optional<Replacement>> rewrite_next(FileSystem& files, Pace& pace);
  Result<std::optional<Replacement>> rewrite_group(FileSystem& files, Pace& pace);
  Status copy(FileSystem& files, const Source& source,
              const std::shared_ptr<const SegmentIndex>& index, SegmentRewrite& into, Pace& pace);
  Status add(const kafka::BatchHeader& header, ByteView batch, SegmentRewrite& into, Pace& pace);
  [[nodiscard]] bool stays(const kafka::RecordView& record);
  [[nodiscard]] bool marker_stays(const kafka::BatchHeader& header);
  [[nodiscard]] bool is_needed_when_empty(const kafka::BatchHeader& header) const;

  CompactionPlan plan_;
  const AbortedBatches aborted_;
  std::set<ProducerId> awaiting_marker_;  // the pass has met records of their transactions
  const std::size_t key_map_bytes_;
  std::optional<KeyMap> keys_;
  bool has_keys_ = false;  // keys_ is complete for this pass
  Offset end_;
  std::size_t next_ = 0;  // segment to be rewritten
  std::uint64_t number_;
  LeaderEpoch last_epoch_ = kNoLeaderEpoch;
  std::optional<kafka::BatchHeader> last_dropped_;  // since the last batch that was written
  bool has_changed_ = false;                        // the segment that is being written
  Offset purged_end_{0};
  bool is_short_of_space_ = false;
  std::optional<Error> skip_error_;   // why a segment was skipped
  std::optional<Offset> unreadable_;  // see unreadable()
  Work work_;
};

}  // namespace millrace::storage
