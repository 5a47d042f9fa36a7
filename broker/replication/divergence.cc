#include "broker/replication/divergence.h"

#include <algorithm>

#include "broker/planted.h"

namespace millrace::broker {

Attachment compare_logs(const storage::LeaderEpochCache& epochs, Offset log_start, Offset log_end,
                        const LogExtent& follower) {
  if (follower.log_end < log_start) return {AttachOutcome::kReset, log_start};
  if (follower.last_epoch == kNoLeaderEpoch) {
    const bool fits = follower.log_end <= log_end;
    return {fits ? AttachOutcome::kStart : AttachOutcome::kReset,
            fits ? follower.log_end : log_start};
  }
  if (planted(Bug::kDivergenceOverlooked) && follower.log_end <= log_end)
    return {AttachOutcome::kStart, follower.log_end};
  const auto ours = epochs.end_of(follower.last_epoch, log_end);
  if (ours.epoch == follower.last_epoch && ours.end_offset >= follower.log_end)
    return {AttachOutcome::kStart, follower.log_end};
  // A follower cannot have records of an epoch newer than its leader's. Such a request is
  // inconsistent, and must not make the follower truncate.
  if (ours.epoch == kNoLeaderEpoch) return {AttachOutcome::kNotHere, kNoOffset};
  return {AttachOutcome::kDiverged, ours.end_offset, ours.epoch};
}

Offset truncation_point(const storage::LeaderEpochCache& epochs, Offset log_end, LeaderEpoch epoch,
                        Offset end) {
  const auto own = epochs.end_of(epoch, log_end);
  // If the epoch is above all of the follower's epochs, it ends at the follower's log end.
  const Offset own_end = own.epoch == kNoLeaderEpoch ? log_end : own.end_offset;
  return std::min({end, own_end, log_end});
}

}  // namespace millrace::broker
