#pragma once

#include <array>
#include <string_view>

/// Bugs that the simulator of clusters must find, as in raft/planted.h: one of them in one test
/// build alone.
namespace millrace::broker {

enum class Bug {
  kNone,
  kAckedBeforeSync,          // what is written counts as durable
  kAnsweredAtOnce,           // acks=all is answered when the leader has it
  kOwnEndNotAwaited,         // the leader does not wait for its own disk
  kAttachedEndCounted,       // what a follower has written when it attaches counts as durable
  kCutAtHighWatermark,       // a follower that starts cuts its log at its high watermark (KIP-101)
  kDivergenceOverlooked,     // a log that is no longer than the leader's is taken for a part of it
  kCutNotAwaited,            // a follower attaches before its cut is durable
  kMinIsrIgnored,            // the high watermark moves with fewer than min.insync.replicas
  kAdditionNotCounted,       // who may be in the ISR already is not waited for
  kRemovalNotCounted,        // who may be in the ISR still is not waited for
  kJoinsTooEarly,            // a follower joins the ISR before it has all that is committed
  kOldIncarnationCounted,    // what a broker told before it registered anew still counts
  kProducersForgotten,       // a new leader does not know what producers have sent
  kReadBeyondHighWatermark,  // clients see what is not committed
  kEndToldTooEarly,          // a new leader tells an end that it does not know yet
  kIdleEndsNotTold,          // who attaches when nothing is written any more learns no ends
  kLogStartNotFollowed,      // a follower keeps what its leader has deleted
  kDeletionNotAwaited,       // a deletion is answered when only the leader has carried it out
  kHandOverNotAwaited,       // a new leader leads before it has all that the old one took
  kDeletionsNotMissed,       // a follower goes on behind deletions that are gone
  kOldGenerationCommits,     // commits of members that were replaced are taken
  kGroupsNotLoaded,          // a coordinator answers before it has read its partition
  kCommitToldTooEarly,       // a commit is answered before it is stored
  kLateCommitsForgotten,     // what is committed after a timeout has no effect here
  kAssignmentToldTooEarly,   // members hear of an assignment before it is stored
  kSilentMembersKept,        // a member's session never ends
  kGroupsKept,               // who leads a partition no more goes on coordinating its groups
  kMarkersNotResumed,        // a new coordinator takes ending transactions for complete
  kDecisionNotAwaited,       // EndTxn is answered before its decision is stored
  kLateEndTaken,             // a delayed EndTxn ends the next transaction
  kLateBatchUnverified,      // a batch opens a transaction that its coordinator does not know
  kAbortedNotListed,         // a fetch does not tell of aborted transactions
  kOpenRead,                 // read_committed reads up to the high watermark
  kPendingOverlooked,        // OffsetFetch ignores offsets that wait for their marker
  kFencedEpochVerified,      // a coordinator confirms a partition to a producer that it has fenced
  kUnrevokedGivenAway,       // a partition is free as soon as its member is told to give it up
  kStaleEpochCommits,        // a commit with an older member epoch is taken for any partition
  kFreePartitionOverlooked,  // a member that lacks partitions gets them only with the next target
  kEpochFromMemory,          // members are told epochs and partitions before they are stored
  kConversionTorn,           // the batch that converts a classic group lacks its members
  kActiveSegmentUnscrubbed,  // the scrubber leaves out the segment that is being written
  kLeaderNotScrubbed,   // a leader vouches for its log to a damaged follower without reading it
  kScrubAnswerIgnored,  // a damaged replica of two is never repaired
  kOldEpochUnverified,  // harmless alone: only the log refuses a batch of an older epoch
};

struct NamedBug {
  Bug bug;
  std::string_view name;
};
inline constexpr std::array kBugs{
    NamedBug{Bug::kAckedBeforeSync, "acked-before-sync"},
    NamedBug{Bug::kAnsweredAtOnce, "answered-at-once"},
    NamedBug{Bug::kOwnEndNotAwaited, "own-end-not-awaited"},
    NamedBug{Bug::kAttachedEndCounted, "attached-end-counted"},
    NamedBug{Bug::kCutAtHighWatermark, "cut-at-high-watermark"},
    NamedBug{Bug::kDivergenceOverlooked, "divergence-overlooked"},
    NamedBug{Bug::kCutNotAwaited, "cut-not-awaited"},
    NamedBug{Bug::kMinIsrIgnored, "min-isr-ignored"},
    NamedBug{Bug::kAdditionNotCounted, "addition-not-counted"},
    NamedBug{Bug::kRemovalNotCounted, "removal-not-counted"},
    NamedBug{Bug::kJoinsTooEarly, "joins-too-early"},
    NamedBug{Bug::kOldIncarnationCounted, "old-incarnation-counted"},
    NamedBug{Bug::kProducersForgotten, "producers-forgotten"},
    NamedBug{Bug::kReadBeyondHighWatermark, "read-beyond-high-watermark"},
    NamedBug{Bug::kEndToldTooEarly, "end-told-too-early"},
    NamedBug{Bug::kIdleEndsNotTold, "idle-ends-not-told"},
    NamedBug{Bug::kLogStartNotFollowed, "log-start-not-followed"},
    NamedBug{Bug::kDeletionNotAwaited, "deletion-not-awaited"},
    NamedBug{Bug::kHandOverNotAwaited, "hand-over-not-awaited"},
    NamedBug{Bug::kDeletionsNotMissed, "deletions-not-missed"},
    NamedBug{Bug::kOldGenerationCommits, "old-generation-commits"},
    NamedBug{Bug::kGroupsNotLoaded, "groups-not-loaded"},
    NamedBug{Bug::kCommitToldTooEarly, "commit-told-too-early"},
    NamedBug{Bug::kLateCommitsForgotten, "late-commits-forgotten"},
    NamedBug{Bug::kAssignmentToldTooEarly, "assignment-told-too-early"},
    NamedBug{Bug::kSilentMembersKept, "silent-members-kept"},
    NamedBug{Bug::kGroupsKept, "groups-kept"},
    NamedBug{Bug::kMarkersNotResumed, "markers-not-resumed"},
    NamedBug{Bug::kDecisionNotAwaited, "decision-not-awaited"},
    NamedBug{Bug::kLateEndTaken, "late-end-taken"},
    NamedBug{Bug::kLateBatchUnverified, "late-batch-unverified"},
    NamedBug{Bug::kAbortedNotListed, "aborted-not-listed"},
    NamedBug{Bug::kOpenRead, "open-read"},
    NamedBug{Bug::kPendingOverlooked, "pending-overlooked"},
    NamedBug{Bug::kFencedEpochVerified, "fenced-epoch-verified"},
    NamedBug{Bug::kUnrevokedGivenAway, "unrevoked-given-away"},
    NamedBug{Bug::kStaleEpochCommits, "stale-epoch-commits"},
    NamedBug{Bug::kFreePartitionOverlooked, "free-partition-overlooked"},
    NamedBug{Bug::kEpochFromMemory, "epoch-from-memory"},
    NamedBug{Bug::kConversionTorn, "conversion-torn"},
    NamedBug{Bug::kActiveSegmentUnscrubbed, "active-segment-unscrubbed"},
    NamedBug{Bug::kLeaderNotScrubbed, "leader-not-scrubbed"},
    NamedBug{Bug::kScrubAnswerIgnored, "scrub-answer-ignored"},
};

#ifdef MILLRACE_PLANTED_BUGS
/// Set before the first partition is made, by the test program alone.
extern Bug the_planted_bug;
inline bool planted(Bug bug) {
  return bug == the_planted_bug;
}
#else
constexpr bool planted(Bug) {
  return false;
}
#endif

}  // namespace millrace::broker
