#pragma once

#include <cstdint>
#include <optional>

#include "broker/ports.h"
#include "storage/log.h"
#include "storage/scrub.h"

namespace millrace::broker {

/// The passes of the scrubber over one replica. Owned by the ReplicaRepair, which gives it the log
/// with each call.
///
/// A pass that meets damage stays where it is, also over a restart, and goes on when the damage is
/// repaired or deleted.
class ReplicaScrub {
 public:
  /// Begins a pass if none is under way. Nothing when it is complete, or has to wait for the log.
  std::optional<storage::ScrubPlan> plan(storage::Log& log, Now now);
  /// The error, if the step has found damage.
  std::optional<Error> on_step(storage::Log& log, const storage::ScrubPlan& plan,
                               Result<storage::ScrubStep> step);

  /// For a damaged follower: whether this leader has just read its whole log without damage. If
  /// not, such a pass begins.
  bool verify(storage::Log& log, LeaderEpoch epoch, Now now);
  /// Whether a follower waits for the pass.
  [[nodiscard]] bool is_urgent() const { return asked_in_ != kNoLeaderEpoch && !verified_at_; }

 private:
  void begin(storage::Log& log, TimestampMs now);

  std::optional<storage::ScrubPass> pass_;
  bool is_planned_ = false;          // the step that is out belongs to this pass
  std::uint64_t unnoted_bytes_ = 0;  // read since the log was told how far the pass is
  LeaderEpoch asked_in_ = kNoLeaderEpoch;
  std::optional<MonotonicTime> verified_at_;
};

}  // namespace millrace::broker
