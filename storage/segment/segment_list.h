#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "storage/segment/log_segment.h"
#include "storage/segment/read_plan.h"

namespace millrace::storage {

/// The most indexes of saved segments that one log keeps in memory.
inline constexpr std::size_t kLoadedIndexesMax = 2;

/// The index of a saved segment that is in memory, and can be read again from its files.
struct LoadedIndex {
  Offset segment_base;
  std::uint64_t bytes = 0;
  std::int64_t idle_seconds = 0;  // calls of age_indexes() since a read has used it
};

/// What remains of a segment after a truncation.
struct SegmentPrefix {
  std::uint64_t bytes;
  Offset end_offset;
  std::shared_ptr<SegmentIndex> index;
  TimestampMs max_timestamp;
  Offset max_timestamp_offset;
};

LogSegment make_empty_segment(const std::string& directory, Offset base);

/// The local segments of one log with their indexes, as a range from the oldest to the active one.
/// It plans reads, and changes only memory: its owner, the Log, requests the matching file changes.
///
/// Invariants:
///  1. There is at least one segment. Segments are sorted and do not overlap.
///  2. A batch lies in the segment whose base offset is the largest at or below its own.
///  3. The active segment and those that are not saved have their index, or its tail, in memory.
///  4. A read plan covers no byte of an append that is not written yet.
class SegmentList {
 public:
  using Files = std::vector<std::shared_ptr<SegmentFiles>>;

  explicit SegmentList(std::vector<LogSegment> segments);
  SegmentList(SegmentList&&) = default;  // NOLINT(*-noexcept-move-*): moving a deque allocates
  SegmentList& operator=(SegmentList&&) = default;

  [[nodiscard]] const LogSegment* begin() const { return segments_.data(); }
  [[nodiscard]] const LogSegment* end() const { return begin() + size(); }
  [[nodiscard]] std::size_t size() const { return segments_.size(); }
  const LogSegment& operator[](std::size_t number) const { return segments_[number]; }
  [[nodiscard]] const LogSegment& active() const { return segments_.back(); }
  /// The number of the segment that holds the offset; 0 for an offset below local_start().
  [[nodiscard]] std::size_t number_of(Offset offset) const;
  [[nodiscard]] const LogSegment& holding(Offset offset) const {
    return segments_[number_of(offset)];
  }
  /// The first offset on disk. Records below Log::log_start() are deleted.
  [[nodiscard]] Offset local_start() const { return segments_.front().files->base_offset; }
  [[nodiscard]] std::uint64_t bytes() const;

  // Appends to the active segment.
  /// Begins one write, which undo_unwritten() can take back until on_written() covers it.
  void begin_append(TimestampMs now);
  void add_batch(const kafka::BatchHeader& header, std::uint32_t checksum,
                 std::uint32_t index_interval_bytes);
  void on_written(Offset written_end);
  [[nodiscard]] bool has_unwritten() const { return !unwritten_.empty(); }
  void undo_unwritten(Offset written_end);
  /// Completes the active segment's index, so that it can be saved.
  void seal_active() { finish_time_index(segments_.back()); }
  void roll(const std::string& directory);
  void on_saved(Offset base, std::uint64_t bytes);

  // Removal of segments. The functions return the files that the caller has to delete.
  /// Keeps the active segment, and all segments while the list is pinned.
  Files remove_below(Offset offset);
  void set_pinned(bool is_pinned) { is_pinned_ = is_pinned; }
  /// Segment `number` becomes the active one. Requires: !has_unwritten().
  Files truncate(std::size_t number, SegmentPrefix kept);
  /// Puts a compacted segment in the place of the `count` segments that begin at its base offset.
  void replace(const LogSegment& compacted, std::size_t count);

  // Reads.
  ReadPlan plan_read(const LogRef& log, std::size_t number, Offset from, Offset limit,
                     std::size_t max_bytes);
  /// Returns one plan for each segment in [from, limit) that may have such a timestamp.
  std::vector<ReadPlan> plan_find_by_time(const LogRef& log, TimestampMs timestamp, Offset from,
                                          Offset limit);

  // Indexes of saved segments.
  /// Keeps an index that a read has loaded, unless its segment was removed meanwhile.
  void install_index(const ReadPlan& plan, std::shared_ptr<SegmentIndex> index);
  /// Keeps the segment's index in memory until the segment is replaced, outside kLoadedIndexesMax.
  void pin_index(std::size_t number, const std::shared_ptr<const SegmentIndex>& index);
  /// The least recently used comes first.
  [[nodiscard]] std::span<const LoadedIndex> loaded_indexes() const { return loaded_; }
  void age_indexes();
  /// Requires: the index is among loaded_indexes().
  void release_index(Offset segment_base);

  // Indexes of the active segment and of those that are not saved yet.
  [[nodiscard]] std::uint64_t unsaved_index_bytes() const;
  /// Drops the entries of the active segment's index that are in its files.
  void shrink_active_index();

  void check_invariants() const;
  [[nodiscard]] std::string describe() const;

 private:
  /// The state of the active segment before an append.
  struct Unwritten {
    Offset end_offset;
    TimestampMs max_timestamp;
    Offset max_timestamp_offset;
    std::uint64_t bytes;
  };

  [[nodiscard]] std::uint64_t readable_bytes(const LogSegment& segment) const;
  void add_loaded_index(const LogSegment& segment);
  void erase_loaded_index(Offset segment_base);

  std::vector<LogSegment> segments_;
  std::deque<Unwritten> unwritten_;  // oldest first
  std::vector<LoadedIndex> loaded_;
  bool is_pinned_ = false;
};

}  // namespace millrace::storage
