#pragma once

#include <array>
#include <string_view>

/// Bugs that the simulator must find, as in raft/planted.h: one of them in one test build alone.
namespace millrace::controller {

enum class Bug {
  kNone,
  kSpeculativeKept,         // who loses the lead keeps what was not committed
  kAnsweredAtOnce,          // answers do not wait for the commit
  kProducerIdsAtOnce,       // those with producer ids do not: the next leader gives them again
  kPlannedOnCommitted,      // a command does not see the ones before it that are not committed
  kIncarnationIgnored,      // any process is taken for the one that has registered
  kRegistrationKeepsLeads,  // a new incarnation leads what the old one led
  kLeaderEpochKept,         // another leader, the same epoch
  kFencedElected,           // fenced brokers lead
  kTopicIdAgain,            // a topic that is made again has the id that it had
  kHalfDeleted,             // of several topics only the first is deleted
  kOtherEntriesNotCounted,  // changes of the voters take no offset
  kStaleBrokerEpochAdded,   // who has registered anew joins an ISR on old evidence
  kElrIgnored,              // a replica outside ISR and ELR is elected
  kElrKept,                 // the ELR stays when the ISR is large enough to commit
  kMovedTooEarly,           // old replicas leave before the new ones are in sync
  kMovedLeaderKept,         // who leaves the replicas of a partition leads it on
  kEpochKeptOnRemoval,      // a replica that left and came back empty is taken for the old one
  kLostKept,                // who has lost a partition stays eligible for it
  kMinIsrNotFollowed,       // partitions keep the min.insync.replicas that they were made with
  kOldSealCounted,          // a partition that was sealed for an earlier promotion counts as sealed
  kRetryRunsAgain,          // a command with a known id takes effect a second time
  kRestoreNotPinned,        // the backup of a restored topic expires like any other
  kRestoreChecksSettings,   // a restore checks the settings like those of a new topic
  kTurnGrantedTwice,        // a node gets the turn for maintenance while another one holds it
  kTurnGrantIgnored,        // a delayed request ends a later turn of its node
  kTurnIgnoresIsr,          // a node gets the turn while another one is out of sync
};

struct NamedBug {
  Bug bug;
  std::string_view name;
};
inline constexpr std::array kBugs{
    NamedBug{Bug::kSpeculativeKept, "speculative-kept"},
    NamedBug{Bug::kAnsweredAtOnce, "answered-at-once"},
    NamedBug{Bug::kProducerIdsAtOnce, "producer-ids-at-once"},
    NamedBug{Bug::kPlannedOnCommitted, "planned-on-committed"},
    NamedBug{Bug::kIncarnationIgnored, "incarnation-ignored"},
    NamedBug{Bug::kRegistrationKeepsLeads, "registration-keeps-leads"},
    NamedBug{Bug::kLeaderEpochKept, "leader-epoch-kept"},
    NamedBug{Bug::kFencedElected, "fenced-elected"},
    NamedBug{Bug::kTopicIdAgain, "topic-id-again"},
    NamedBug{Bug::kHalfDeleted, "half-deleted"},
    NamedBug{Bug::kOtherEntriesNotCounted, "other-entries-not-counted"},
    NamedBug{Bug::kStaleBrokerEpochAdded, "stale-broker-epoch-added"},
    NamedBug{Bug::kElrIgnored, "elr-ignored"},
    NamedBug{Bug::kElrKept, "elr-kept"},
    NamedBug{Bug::kMovedTooEarly, "moved-too-early"},
    NamedBug{Bug::kMovedLeaderKept, "moved-leader-kept"},
    NamedBug{Bug::kEpochKeptOnRemoval, "epoch-kept-on-removal"},
    NamedBug{Bug::kLostKept, "lost-kept"},
    NamedBug{Bug::kMinIsrNotFollowed, "min-isr-not-followed"},
    NamedBug{Bug::kRetryRunsAgain, "retry-runs-again"},
};

inline constexpr std::array kBackupBugs{
    NamedBug{Bug::kRestoreNotPinned, "restore-not-pinned"},
    NamedBug{Bug::kRestoreChecksSettings, "restore-checks-settings"}};

inline constexpr std::array kMaintenanceBugs{NamedBug{Bug::kTurnGrantedTwice, "turn-granted-twice"},
                                             NamedBug{Bug::kTurnGrantIgnored, "turn-grant-ignored"},
                                             NamedBug{Bug::kTurnIgnoresIsr, "turn-ignores-isr"}};

#ifdef MILLRACE_PLANTED_BUGS
/// Set before the first controller is made, by the test program alone.
extern Bug the_planted_bug;
inline bool planted(Bug bug) {
  return bug == the_planted_bug;
}
#else
constexpr bool planted(Bug) {
  return false;
}
#endif

}  // namespace millrace::controller
