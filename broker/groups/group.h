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

namespace millrace::broker {

/// Of groups whose members are Kafka's consumers.
inline constexpr const char* kConsumerProtocolType = "consumer";

/// Whom to answer: a request that waits on some shard.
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
  /// Name and subscription of every protocol that it knows, the preferred one first.
  std::vector<std::pair<std::string, SharedBytes>> protocols;
  SharedBytes assignment;     // that is committed
  MonotonicTime session_end;  // while it waits for no answer
  /// Has joined the generation, and has to ask for its assignment until then.
  std::optional<MonotonicTime> sync_end;
  std::optional<GroupReplyAddress> joining;  // waits for the next generation
  std::optional<GroupReplyAddress> syncing;  // waits for its assignment

  [[nodiscard]] bool is_waiting() const { return joining || syncing; }
  [[nodiscard]] const SharedBytes* subscription(const std::string& protocol) const;
};

/// One group as its coordinator keeps it: its offsets, and its members by one of two protocols.
/// Rules of the classic protocol are in ClassicRebalance, those of KIP-848 in ConsumerRebalance.
///
/// Invariants:
///  1. The generation grows with every rebalance and never falls, also over a change of the
///     coordinator.
///  2. `instances` names exactly the static members.
///  3. With `consumer`, it is kEmpty and has no classic members or generation of its own.
struct Group {
  enum class Phase {
    kEmpty,
    kPreparingRebalance,   // members join the next generation
    kCompletingRebalance,  // its leader works out who reads what
    kStable,
  };

  std::string id;
  std::unique_ptr<ConsumerGroup> consumer;  // null: a classic group
  Phase phase = Phase::kEmpty;
  std::int32_t generation = 0;
  std::string protocol_type;
  std::string protocol;  // that all members know and most prefer
  std::string leader;
  std::map<std::string, GroupMember> members;
  std::map<std::string, std::string> instances;  // static members, by instance id
  /// Ids that were given out and have not joined yet, and until when they are waited for.
  std::map<std::string, MonotonicTime> expected;
  /// What the leader assigns, by member, while that is being stored.
  std::optional<std::map<std::string, SharedBytes>> assigned;
  std::map<NamedPartition, CommittedOffset> offsets;
  /// Commits and deletions of offsets whose outcome is not known, by partition.
  std::map<NamedPartition, int> storing;
  std::multiset<NamedPartition> storing_in_transactions;  // those of them that will be pending
  PendingOffsets pending;
  TimestampMs changed_at = kNoTimestamp;
  /// When kPreparingRebalance ends without those who are missing.
  MonotonicTime phase_end;
  /// The first generation waits for members that start at the same time, until this at most.
  std::optional<MonotonicTime> first_join_end;
  bool is_ticking = false;  // see GroupTable

  [[nodiscard]] GroupMember* member(const std::string& member_id);
  [[nodiscard]] std::size_t member_count() const {
    return consumer ? consumer->members().size() : members.size();
  }
  /// In place of its classic members. Requires: none of them waits for an answer.
  void become_consumer_group(std::unique_ptr<ConsumerGroup> converted);
  /// Protocols that every member knows.
  [[nodiscard]] bool all_know(const std::string& protocol_name) const;
  /// The protocol that most members prefer among those that all know.
  [[nodiscard]] std::string choose_protocol() const;
  [[nodiscard]] Duration rebalance_timeout() const;
  [[nodiscard]] GroupState state() const;
  void restore(const GroupState& state, MonotonicTime now);
  /// Gives the members that much more time for whatever they owe.
  void extend_deadlines(Duration pause);
  void begin_storing(const NamedPartition& partition) { ++storing[partition]; }
  void end_storing(const NamedPartition& partition);
  /// A commit or deletion outside of any transaction is in the log.
  void set_offset(const NamedPartition& partition, std::optional<CommittedOffset> committed);
  /// Whether a commit or deletion is under way, in a transaction or not.
  [[nodiscard]] bool is_changing(const NamedPartition& partition) const {
    return storing.contains(partition) || pending.contains(partition);
  }
  /// Whether its members are Kafka's consumers, and not for instance workers of Kafka Connect.
  [[nodiscard]] bool has_consumers() const { return protocol_type == kConsumerProtocolType; }
  /// Nobody is in it or about to be, and it has nothing to remember.
  [[nodiscard]] bool is_idle() const;
  /// Kafka's name.
  [[nodiscard]] const char* state_name() const;
};

}  // namespace millrace::broker
