#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "broker/replication/share_messages.h"
#include "broker/share/share_records.h"
#include "broker/share/share_snapshot.h"

namespace millrace::broker {

/// A record batch as the window sees it.
struct WindowBatch {
  Offset first;
  Offset end;
  LeaderEpoch leader_epoch;
  bool is_deliverable = true;  // false for control batches, and empty or aborted ones
};

/// Who acquires records, and how many.
struct Acquisition {
  std::string member;
  std::uint64_t fetch_id = 0;  // see ShareWindow::undo
  MonotonicTime lock_end;
  std::int64_t records_max = 0;
  bool is_strict = false;    // otherwise records_max is rounded up to the end of a batch
  bool has_records = false;  // the response has records already
};
struct Acquired {
  std::vector<AcquiredRange> ranges;  // ascending
  std::int64_t records = 0;
  bool has_new_records = false;
  /// The next records have failed several times. They go alone, so the response takes no others.
  bool is_complete = false;
  /// How many more of those the response takes from later batches.
  std::int64_t isolated_left = 0;
};

struct WindowLimits {
  std::int16_t delivery_count_max = 0;
  std::int64_t unfinished_max = 0;
  bool has_dead_letters = false;  // a record that is given up is finished by its dead letter
};

/// One share group's progress in one partition: an end offset, and the runs of unfinished records
/// below it. Every other record below the end is finished. A value type; owned by the ShareState.
///
/// The window limits the number of unfinished records, not their distance, so one slow record stops
/// no other.
///
/// Invariants:
///  1. Runs are not empty, do not overlap, and lie below the end offset.
///  2. They hold at most kShareWindowRecordsMax records.
///  3. A finished record is never acquired again, unless truncate() has removed it.
class ShareWindow {
 public:
  /// All unfinished records of the snapshot are available.
  ShareWindow(const ShareSnapshot& snapshot, WindowLimits limits);

  void set_limits(WindowLimits limits);

  /// Returns the offset from which the next acquisition has to read, or nothing if the window is
  /// full.
  [[nodiscard]] std::optional<Offset> next_offset() const;
  /// Returns the members that get no records until they have acknowledged theirs, in ascending
  /// order. A member holds a record's last delivery alone, also if it fetches before it
  /// acknowledges.
  [[nodiscard]] std::vector<std::string_view> paused_members() const;
  /// Acquires available records first, and then new ones. `batches` are those that the log returns
  /// for a read from `from`; offsets between them no longer exist, and are finished. Requires:
  /// `from` is not above the end offset.
  Acquired acquire(const Acquisition& acquisition, Offset from,
                   std::span<const WindowBatch> batches);
  /// Applies all acknowledgements or none. Ignores offsets below the start offset. Requires:
  /// validate_acknowledgements() has accepted them, and expire() has been called.
  ///
  /// A retry follows acknowledgements that were applied but timed out. It may also release records
  /// that the member no longer holds, and finish records that are finished.
  [[nodiscard]] ShareOutcome acknowledge(const std::string& member,
                                         std::span<const Acknowledgement> acknowledgements,
                                         MonotonicTime renewed_lock_end, bool is_retry = false);
  /// Releases the records whose locks have ended.
  void expire(MonotonicTime now);
  void release(const std::string& member);
  /// Takes back the records of a response that was never sent. Their delivery does not count.
  void undo(std::uint64_t fetch_id);
  /// Finishes the available records below the log start offset. Those below `lost_end` count as
  /// lost; the others were transaction markers.
  void advance_log_start(Offset log_start, Offset lost_end);
  /// Forgets all records from `end.offset` on, because the log no longer has them.
  void truncate(SharePosition end);

  /// Returns the first records that wait for their dead letters.
  [[nodiscard]] std::vector<ShareSnapshot::Run> next_dead_letters(std::int64_t records_max) const;
  /// Finishes the records in the range that wait for their dead letters.
  void on_dead_letters_written(Offset first, Offset end);

  /// The snapshot counts only deliveries that have ended.
  [[nodiscard]] ShareSnapshot snapshot() const;
  /// Grows whenever a change has to be stored. An acquisition is no such change.
  [[nodiscard]] std::uint64_t version() const { return version_; }
  /// The first unfinished offset, or the end offset.
  [[nodiscard]] Offset start() const { return runs_.empty() ? end_.offset : runs_.begin()->first; }
  [[nodiscard]] SharePosition end() const { return end_; }
  [[nodiscard]] std::int64_t unfinished() const { return unfinished_; }
  [[nodiscard]] std::int64_t in_flight() const { return in_flight_; }
  [[nodiscard]] std::int64_t archiving() const { return archiving_; }
  [[nodiscard]] bool is_full() const { return unfinished_ >= limits_.unfinished_max; }
  [[nodiscard]] const ShareCounters& counters() const { return counters_; }

 private:
  struct Lock {
    std::string member;
    std::uint64_t fetch_id = 0;
    MonotonicTime end;
  };
  struct Run {
    Offset end;
    std::int16_t delivery_count = 0;  // includes the current delivery
    std::optional<Lock> lock{};
    DeadLetterCause cause = DeadLetterCause::kNone;  // set: archiving

    [[nodiscard]] bool is_available() const { return !lock && cause == DeadLetterCause::kNone; }
    [[nodiscard]] bool is_held_by(const std::string& member) const;
  };
  using Runs = std::map<Offset, Run>;

  /// Makes a run begin at `offset` if one holds it. Returns the first run at or above `offset`.
  Runs::iterator split_at(Offset offset);
  Runs::iterator finish(Runs::iterator run);
  Runs::iterator give_up(Runs::iterator run, DeadLetterCause cause);
  Runs::iterator release(Runs::iterator run);
  template <class Predicate>
  void release_if(Predicate is_released);
  /// Finishes the available and the new records in a range, and returns their number.
  std::int64_t skip(Offset first, SharePosition end);
  void acquire_available(const Acquisition& acquisition, const WindowBatch& batch, Acquired& into);
  [[nodiscard]] std::int64_t isolated_count(Runs::const_iterator run,
                                            std::int64_t records_max) const;
  void acquire_new(const Acquisition& acquisition, const WindowBatch& batch, Acquired& into);
  void lock(const Acquisition& acquisition, Runs::iterator run, Acquired& into);
  [[nodiscard]] bool has_available() const { return unfinished_ > in_flight_ + archiving_; }
  [[nodiscard]] bool holds(const std::string& member, Offset first, Offset end) const;
  /// Whether each record in the range is held by the member, or will never be delivered again.
  [[nodiscard]] bool holds_all_deliverable(const std::string& member, Offset first,
                                           Offset end) const;
  void apply(const std::string& member, AcknowledgeType type, Offset first, Offset end,
             MonotonicTime renewed_lock_end);

  WindowLimits limits_;
  SharePosition end_;
  Runs runs_;
  std::int64_t unfinished_ = 0;
  std::int64_t in_flight_ = 0;
  std::int64_t archiving_ = 0;
  MonotonicTime next_lock_end_ = MonotonicTime::max();  // no lock ends earlier
  std::uint64_t version_ = 0;
  ShareCounters counters_;
};

}  // namespace millrace::broker
