#pragma once

#include <optional>
#include <string>

#include "broker/groups/consumer/consumer_group.h"
#include "broker/groups/consumer/reconcile.h"
#include "broker/groups/consumer/topic_catalog.h"
#include "broker/groups/group_actions.h"

namespace millrace::broker {

/// Why a request is refused.
struct GroupRefusal {
  kafka::KafkaError error;
  std::string message;
};

/// Whether the group may have this member, new or changed.
std::optional<GroupRefusal> check_limits(const ConsumerGroup& group, const GroupConfig& config,
                                         const std::string& member_id,
                                         const MemberProfile& profile);

/// The rules of a consumer group, for members of either protocol. A value for one event on one
/// group; all state is in the ConsumerGroup, and ConsumerWriter stores it.
///
/// Story of a rebalance: a member or a subscribed topic changes, and the group epoch grows. The
/// next request computes a target assignment for that epoch. Each member then takes one step
/// towards its target with each of its own requests; nobody waits for the whole group.
class ConsumerRebalance {
 public:
  /// All outlive it.
  ConsumerRebalance(ConsumerGroup& group, GroupActions& actions, TopicCatalog& topics)
      : group_(group), actions_(actions), topics_(topics) {}

  /// Adds or changes a member. It takes the place of another member that has its instance id.
  const ConsumerMember& update(const std::string& member_id, MemberProfile profile);
  void remove(const std::string& member_id, const std::string& reason);
  /// Looks for other topics of the member's pattern if it is time to.
  void maybe_search(const ConsumerMember& member, const GroupClient& client);
  /// Notices changed topics, and computes a new target if it is time to.
  void maybe_assign();
  /// Takes the member one step towards its target. Returns whether it has other partitions.
  bool advance(const ConsumerMember& member, const MemberReport& report);
  void renew_session(const ConsumerMember& member);
  /// When the member should send its next heartbeat: sooner than usual if it will have news then.
  [[nodiscard]] Duration heartbeat_interval(const ConsumerMember& member,
                                            const GroupClient& client) const;

  /// After loading or converting: every member gets its full timeouts.
  void start_sessions();
  void on_tick();

 private:
  void raise_epoch(const std::string& reason);
  void assign();
  void take_over(const ConsumerMember& successor, const ConsumerMember& replaced);
  void advance_search(const std::string& pattern);
  void watch_revocation(const ConsumerMember& member);
  void remove_late_members();
  [[nodiscard]] PartitionSet subscribed_target(const ConsumerMember& member) const;
  [[nodiscard]] ConsumerTimes times() const;

  ConsumerGroup& group_;
  GroupActions& actions_;
  TopicCatalog& topics_;
};

}  // namespace millrace::broker
