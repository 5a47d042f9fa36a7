#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "storage/compaction/compaction.h"
#include "storage/compaction/dirty_ratio.h"
#include "storage/log/log_producers.h"

namespace millrace::storage {

/// Plans the compaction passes of one log, and installs the segments that they produce. A
/// Compaction does the reading and writing, on another thread. Owner: the Log.
///
/// Invariants:
///  1. At most one pass and one replacement are in progress. The segments are pinned meanwhile.
///  2. A truncation or restart cancels the pass, whose later segments are discarded.
/// Survives a crash: the CompactionState.
class LogCompactor {
 public:
  LogCompactor(const LogContext& log, SegmentList& segments, LogProducers& producers,
               WriteQueue& writes, CompactionState state)
      : log_(log),
        segments_(segments),
        producers_(producers),
        writes_(writes),
        state_(std::move(state)) {}

  [[nodiscard]] const CompactionState& state() const { return state_; }
  /// The share of the closed segments below `high_watermark` that was never compacted.
  [[nodiscard]] double dirty_ratio(Offset high_watermark) const;
  /// The saved segments below the last stable offset that a pass could compact now.
  [[nodiscard]] Compactable compactable(TimestampMs now, Offset high_watermark) const;
  /// Has closed segments saved now, not with a later checkpoint, if a pass would be due with them.
  /// Returns false if there is nothing to wait for.
  bool save_due_segments(TimestampMs now, Offset high_watermark);

  /// Begins a pass, which Log::end_compaction() ends. Tombstones from `purge_limit` on stay.
  CompactionPlan begin_pass(const Compactable& what, Offset purge_limit, TimestampMs now);
  [[nodiscard]] bool is_running() const { return pass_ || replacing_; }
  [[nodiscard]] bool is_current(std::uint64_t pass) const { return pass_ == pass; }
  /// Installs a compacted segment; done when is_replacing() ends. Returns false if the log has
  /// changed so that the pass cannot continue.
  [[nodiscard]] bool replace(const Replacement& replacement);
  [[nodiscard]] bool is_replacing() const { return replacing_.has_value(); }
  void on_replaced(const SegmentsReplaced& event);
  /// The records of this log are, or will be, copied from a log with these marks.
  void raise_marks(const CompactionMarks& marks);

 private:
  friend class Log;  // for the next group of functions, which are steps of its own operations

  void end_pass(Offset end, TimestampMs now);
  [[nodiscard]] bool is_replacing_above(Offset offset) const {
    return replacing_ && offset < replacing_->segment.end_offset;
  }
  /// Returns the new text of the state's file, or an empty one if the state has not changed.
  std::string truncate(Offset end);
  void restart();
  void write_state();

  /// A compacted segment that is about to take the place of `count` others.
  struct Replacing {
    LogSegment segment;
    std::size_t count;
  };

  [[nodiscard]] bool may_begin_pass() const;
  [[nodiscard]] bool can_install(const Replacement& replacement, std::size_t first) const;
  void update_pin() { segments_.set_pinned(is_running()); }

  const LogContext& log_;
  SegmentList& segments_;
  LogProducers& producers_;
  WriteQueue& writes_;
  CompactionState state_;
  std::optional<std::uint64_t> pass_;
  std::optional<Replacing> replacing_;
  std::uint64_t next_number_ = 1;  // for passes, and the names of the files that they write
};

}  // namespace millrace::storage
