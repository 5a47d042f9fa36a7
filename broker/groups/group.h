#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "broker/groups/consumer/consumer_group.h"
#include "broker/groups/group_records.h"
#include "broker/groups/group_requests.h"
#include "broker/groups/pending_offsets.h"
#include "broker/groups/share/share_group.h"

namespace millrace::broker {

/// The protocol type of groups whose members are Kafka consumers.
inline constexpr const char* kConsumerProtocolType = "consumer";

/// The address for a coordinator's response: the shard and token of the pending request, and the
/// response's position in that request.
struct GroupReplyAddress {
  std::uint16_t shard = 0;
  std::uint64_t token = 0;
  std::uint32_t slot = 0;
};

/// A member of a classic group.
struct GroupMember {
  std::string id;
  std::optional<std::string> instance_id;  // of a static member
  GroupClient client;
  Duration session_timeout{0};
  Duration rebalance_timeout{0};
  /// The name and subscription of each protocol that the member supports, the preferred one first.
  std::vector<std::pair<std::string, SharedBytes>> protocols;
  SharedBytes assignment;     // the last assignment committed to the log
  MonotonicTime session_end;  // not enforced while a request of the member is waiting
  /// The deadline for the SyncGroup of a member that has joined the generation.
  std::optional<MonotonicTime> sync_end;
  std::optional<GroupReplyAddress> joining;  // a JoinGroup that waits for the next generation
  std::optional<GroupReplyAddress> syncing;  // a SyncGroup that waits for the assignment

  [[nodiscard]] bool is_waiting() const { return joining || syncing; }
  [[nodiscard]] const SharedBytes* subscription(const std::string& protocol) const;
};

/// The coordinator's state of one group: the committed offsets and the members. Rules of the
/// classic protocol are in ClassicRebalance, those of KIP-848 in ConsumerRebalance.
///
/// Invariants:
///  1. The generation grows with every rebalance and never falls, even across a change of the
///     coordinator.
///  2. `instances` names exactly the static members.
///  3. If `consumer` or `share` is set, `phase` is kEmpty, `members` is empty, and the
///     `generation` is 0.
struct Group {
  enum class Phase {
    kEmpty,
    kPreparingRebalance,   // members join the next generation
    kCompletingRebalance,  // the group leader computes the assignment
    kStable,
  };

  std::string id;
  std::unique_ptr<ConsumerGroup> consumer;  // of a group of KIP-848
  std::unique_ptr<ShareGroup> share;        // of a share group; a classic group has neither
  Phase phase = Phase::kEmpty;
  std::int32_t generation = 0;
  std::string protocol_type;
  std::string protocol;  // see choose_protocol()
  std::string leader;
  std::map<std::string, GroupMember> members;
  std::map<std::string, std::string> instances;  // static members, by instance id
  /// Member ids that were returned with MEMBER_ID_REQUIRED and have not joined yet, with the
  /// deadline for each.
  std::map<std::string, MonotonicTime> pending_members;
  /// The leader's assignment by member id, while its record is not committed yet.
  std::optional<std::map<std::string, SharedBytes>> assigned;
  std::map<NamedPartition, CommittedOffset> offsets;
  /// The number of offset commits and deletions in flight, by partition.
  std::map<NamedPartition, int> storing;
  std::multiset<NamedPartition> storing_in_transactions;  // the transactional commits among them
  PendingOffsets pending;
  TimestampMs changed_at = kNoTimestamp;
  /// When kPreparingRebalance ends even if some members have not rejoined.
  MonotonicTime phase_end;
  /// The latest time until which the first rebalance waits for more members to join
  /// (group.initial.rebalance.delay.ms).
  std::optional<MonotonicTime> first_join_end;
  bool is_ticking = false;  // see GroupTable

  [[nodiscard]] GroupMember* member(const std::string& member_id);
  [[nodiscard]] std::size_t member_count() const {
    if (share) return share->members.size();
    return consumer ? consumer->members().size() : members.size();
  }
  /// Replaces the classic members with `converted`. Requires: no classic member waits for a
  /// response.
  void become_consumer_group(std::unique_ptr<ConsumerGroup> converted);
  /// Returns whether every member supports the protocol.
  [[nodiscard]] bool all_members_support(const std::string& protocol_name) const;
  /// Returns the protocol that most members prefer, among those that all members support.
  [[nodiscard]] std::string choose_protocol() const;
  [[nodiscard]] Duration rebalance_timeout() const;
  [[nodiscard]] GroupState state() const;
  void restore(const GroupState& state, MonotonicTime now);
  /// Extends all session, join, sync and revocation deadlines by `pause`.
  void extend_deadlines(Duration pause);
  void begin_storing(const NamedPartition& partition) { ++storing[partition]; }
  void end_storing(const NamedPartition& partition);
  /// Applies a non-transactional offset commit or deletion whose record is committed in the log.
  void set_offset(const NamedPartition& partition, std::optional<CommittedOffset> committed);
  /// Returns whether a commit or deletion of the offset is in flight or in an open transaction.
  [[nodiscard]] bool is_changing(const NamedPartition& partition) const {
    return storing.contains(partition) || pending.contains(partition);
  }
  /// Returns whether the members are Kafka consumers, rather than, say, Kafka Connect workers.
  [[nodiscard]] bool has_consumers() const { return protocol_type == kConsumerProtocolType; }
  /// Returns whether the group has no members and no offsets, not even pending ones.
  [[nodiscard]] bool is_idle() const;
  /// Returns Kafka's name for the group's state.
  [[nodiscard]] const char* state_name() const;
  /// Returns Kafka's name for the kind of group.
  [[nodiscard]] const char* type_name() const {
    if (share) return kShareProtocolType;
    return consumer ? "consumer" : "classic";
  }
};

}  // namespace millrace::broker
