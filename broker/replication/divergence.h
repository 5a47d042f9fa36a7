#pragma once

#include "base/ids.h"
#include "broker/replication/messages.h"
#include "storage/log/leader_epoch_cache.h"

/// Finds where two logs of one partition diverge (KIP-101, KIP-279). Uses leader epochs, never high
/// watermarks, which a follower learns late. Pure functions.
namespace millrace::broker {

/// The properties of a follower's log that the leader compares with its own.
struct LogExtent {
  Offset log_start;
  Offset log_end;
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the last record; none in an empty log
};

/// The leader's decision about a follower that attaches.
struct Attachment {
  AttachOutcome outcome;
  Offset offset;
  LeaderEpoch epoch = kNoLeaderEpoch;
  friend bool operator==(const Attachment&, const Attachment&) = default;
};

/// Runs on the leader, whose log is [log_start, log_end) with `epochs`. Returns kStart if the
/// follower's log is a prefix of the leader's, as far back as the leader's log reaches; kReset if
/// the follower's log ends before the leader's log starts, or is empty and begins beyond the
/// leader's end; kDiverged if the follower's last epoch ends earlier in the leader's log; kNotHere
/// if that epoch is newer than the leader's.
Attachment compare_logs(const storage::LeaderEpochCache& epochs, Offset log_start, Offset log_end,
                        const LogExtent& follower);

/// Runs on the follower, after the leader has responded that the leader's records of leader epochs
/// up to `epoch` end at offset `end`. Returns the first offset at which the follower has a record
/// that the leader lacks, or the follower's `log_end` if there is none.
Offset truncation_point(const storage::LeaderEpochCache& epochs, Offset log_end, LeaderEpoch epoch,
                        Offset end);

}  // namespace millrace::broker
