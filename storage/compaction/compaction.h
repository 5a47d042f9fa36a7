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
#include "storage/log_config.h"
#include "storage/log_segment.h"

/// Compaction of a log: of the records with one key only the last stays. In three steps, like
/// truncation: Log::plan_compaction on its loop; Compaction::run anywhere, because it reads and
/// writes for long; Log::replace on the loop again, once for each segment that is ready.
///
/// What never changes: offsets, and the end of a segment. A batch without a record stays where it
/// tells something that its neighbours do not: where a segment ends, where a leader epoch begins,
/// or what a producer has sent.
///
/// Records of aborted transactions go, and are never the last of their key. A marker goes like a
/// deletion, once no record of its transaction is left.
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
  Offset compacted_end;            // below it no key has two records
  Offset purge_end;                // deletions below go too
  std::vector<Offset> remembered;  // last offsets of batches that producers may send again; sorted
  LogConfig config;
  std::uint64_t first_number;  // see compacted_suffix
  std::vector<AbortedTransaction> aborted{};
  /// Of each known producer: its markers from here on stay, because they tell its epochs.
  std::map<ProducerId, Offset> last_markers{};
  /// CompactionMarks::purged_end once a marker is removed; kNoOffset: all stay. Markers do not go
  /// in the order of their offsets, so this is above the log's mark, or a copy would not notice.
  Offset purged_end_after_marker = kNoOffset;
};

/// A segment that may take the place of others.
struct Replacement {
  std::uint64_t pass;                                            // CompactionPlan::first_number
  std::uint64_t number;                                          // of its files
  std::vector<std::shared_ptr<SegmentFiles>> replaced;           // adjoin each other
  std::vector<std::shared_ptr<const SegmentIndex>> old_indexes;  // theirs
  LogSegment segment;
  CompactionMarks marks;
};

/// Slows down work that nobody waits for.
class Pace {
 public:
  virtual ~Pace() = default;
  /// So many bytes were read or written. May block. False: end now.
  virtual bool spend(std::uint64_t bytes) = 0;
};

/// One pass over one log. Has one owner at a time, which may be handed on between calls.
class Compaction {
 public:
  /// `key_map_bytes`: memory for the keys; a pass covers as many as fit. Requires: the plan has
  /// segments.
  Compaction(CompactionPlan plan, std::size_t key_map_bytes);

  [[nodiscard]] const TopicPartitionId& id() const { return plan_.id; }
  [[nodiscard]] std::uint64_t number() const { return plan_.first_number; }

  /// The next segment that is ready; nothing after the last. Blocks. Errors: kCorruptMessage (a
  /// damaged batch, with file and byte), kNoSpace, kIo, kShuttingDown (the pace says so). After an
  /// error nothing more comes; what was replaced before is as good as before.
  ///
  /// Once the disk is found full, segments are rewritten one by one into space from the reserve,
  /// and deletions stay. Those that do not fit are passed over, and kNoSpace comes at the end.
  Result<std::optional<Replacement>> run(FileSystem& files, Pace& pace);

  /// Up to here no key has two records once everything is replaced. Requires: run() has returned
  /// nothing.
  [[nodiscard]] Offset end() const { return end_; }
  /// After an error: the segment whose records could not be read, if that was it.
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
  [[nodiscard]] bool tells_something(const kafka::BatchHeader& header) const;

  CompactionPlan plan_;
  const AbortedBatches aborted_;
  std::set<ProducerId> awaiting_marker_;  // the pass has met records of their transactions
  const std::size_t key_map_bytes_;
  std::optional<KeyMap> keys_;
  bool has_keys_ = false;  // all that the pass covers
  Offset end_;
  std::size_t next_ = 0;  // segment to be rewritten
  std::uint64_t number_;
  LeaderEpoch last_epoch_ = kNoLeaderEpoch;
  std::optional<kafka::BatchHeader> last_dropped_;  // since the last batch that was written
  bool has_changed_ = false;                        // the segment that is being written
  Offset purged_end_{0};
  bool is_short_of_space_ = false;
  std::optional<Error> passed_over_;  // why a segment stays as it was
  std::optional<Offset> unreadable_;  // first offset of that segment
  Work work_;
};

}  // namespace millrace::storage
