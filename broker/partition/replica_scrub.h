#pragma once

#include <cstdint>
#include <optional>

#include "broker/ports.h"
#include "storage/log/log.h"
#include "storage/scrub.h"

namespace millrace::broker {

/// Tracks the scrubbing of one replica: each pass reads the whole log in steps, to find corruption.
/// Owned by the ReplicaRepair, which passes the log with each call.
///
/// A pass that finds corruption stays at that offset, even across a restart, and continues when the
/// corrupt records are repaired or deleted.
class ReplicaScrub {
 public:
  /// Returns the next step, and begins a pass if none is in progress. Returns nothing if the pass
  /// is complete, or has to wait for the log.
  std::optional<storage::ScrubPlan> plan(storage::Log& log, Now now);
  /// Returns the error if the step has found corruption.
  std::optional<Error> on_step(storage::Log& log, const storage::ScrubPlan& plan,
                               Result<storage::ScrubStep> step);

  /// For the repair of a corrupt follower: returns whether this leader has just read its whole log
  /// without finding corruption. If not, starts a new pass, unless a pass requested in `epoch` is
  /// in progress.
  bool verify(storage::Log& log, LeaderEpoch epoch, Now now);
  /// Whether a corrupt follower is waiting for this leader to finish a scrub pass; see verify().
  [[nodiscard]] bool is_urgent() const { return requested_in_ != kNoLeaderEpoch && !verified_at_; }

 private:
  void begin(storage::Log& log, TimestampMs now);

  std::optional<storage::ScrubPass> pass_;
  bool is_planned_ = false;          // the step in flight belongs to this pass
  std::uint64_t unsaved_bytes_ = 0;  // read since the progress was last saved in the log
  LeaderEpoch requested_in_ = kNoLeaderEpoch;
  std::optional<MonotonicTime> verified_at_;
};

}  // namespace millrace::broker
