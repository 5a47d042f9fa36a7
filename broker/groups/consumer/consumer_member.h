#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/ids.h"

/// A member of a consumer group (KIP-848), in the parts that are stored as one record each.
namespace millrace::broker {

struct GroupEpochTag {
  static constexpr bool kIsPosition = true;
};
using GroupEpoch = Strong<GroupEpochTag, std::int32_t>;
/// The group epoch whose target assignment a member has reached.
using MemberEpoch = GroupEpoch;

inline constexpr MemberEpoch kJoinEpoch{0};
inline constexpr MemberEpoch kLeaveEpoch{-1};
/// A static member leaves for a restart, and keeps its partitions for its session.
inline constexpr MemberEpoch kRestartEpoch{-2};

/// Sorted, and none twice.
using PartitionSet = std::vector<TopicPartitionId>;
/// Each with the member epoch in which the member got it.
using HeldPartitions = std::map<TopicPartitionId, MemberEpoch>;

template <class T>
std::vector<T> sorted_set(std::vector<T> elements) {
  std::sort(elements.begin(), elements.end());
  elements.erase(std::unique(elements.begin(), elements.end()), elements.end());
  return elements;
}

inline PartitionSet partitions_in(const HeldPartitions& held) {
  PartitionSet partitions;
  partitions.reserve(held.size());
  for (const auto& [id, since] : held) partitions.push_back(id);
  return partitions;
}

struct Subscription {
  std::vector<std::string> topics;  // sorted, and none twice
  std::string pattern;              // empty: none

  friend auto operator<=>(const Subscription&, const Subscription&) = default;
};

/// Of a member that uses JoinGroup and SyncGroup.
struct ClassicProfile {
  std::int32_t session_timeout_ms = 0;
  /// Name and subscription of every protocol that it knows, the preferred one first; never empty.
  std::vector<std::pair<std::string, SharedBytes>> protocols;

  friend bool operator==(const ClassicProfile&, const ClassicProfile&) = default;
};

/// What a member has said about itself.
struct MemberProfile {
  std::optional<std::string> instance_id;
  std::optional<std::string> rack;
  std::string client_id;
  std::string client_host;
  Subscription subscription;
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::string> assignor;
  std::optional<ClassicProfile> classic;

  friend bool operator==(const MemberProfile&, const MemberProfile&) = default;
};

/// How far a member is on its way to the target assignment.
struct MemberAssignment {
  enum class State : std::int8_t {
    kStable = 0,
    kUnrevoked = 1,   // it has to give up `revoking`
    kUnreleased = 2,  // others still hold partitions of its target
  };

  MemberEpoch epoch = kJoinEpoch;
  MemberEpoch previous_epoch = kJoinEpoch;  // that it still has if the last answer was lost
  State state = State::kStable;
  HeldPartitions assigned;
  HeldPartitions revoking;

  [[nodiscard]] bool holds(const TopicPartitionId& id) const {
    return assigned.contains(id) || revoking.contains(id);
  }
  friend bool operator==(const MemberAssignment&, const MemberAssignment&) = default;
};

/// What a coordinator knows of a member and does not store.
struct MemberSession {
  MonotonicTime end;
  std::optional<MonotonicTime> revoke_end;  // while it is kUnrevoked
  std::optional<MonotonicTime> rejoin_end;  // a classic member owes a JoinGroup or SyncGroup
  /// The highest epoch in its heartbeats. A lower one is of a request that was held up.
  MemberEpoch confirmed_epoch = kJoinEpoch;
};

struct ConsumerMember {
  std::string id;
  MemberProfile profile;
  PartitionSet target;
  MemberAssignment assignment;
  MemberSession session;
};

}  // namespace millrace::broker
