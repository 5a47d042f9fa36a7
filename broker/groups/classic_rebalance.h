#pragma once

#include <string>
#include <vector>

#include "broker/groups/group.h"
#include "broker/groups/group_context.h"

namespace millrace::broker {

/// The members and their subscriptions, as JoinGroup returns them to the group's leader.
std::vector<kafka::JoinGroupResponse::JoinGroupResponseMember> members_for_leader(
    const Group& group);

/// Membership by JoinGroup, SyncGroup, Heartbeat and LeaveGroup: members join a generation, its
/// leader assigns partitions, everybody hears of its own. A value for one event on one group; all
/// state is in the Group.
///
/// Story of a rebalance: someone joins, leaves or falls silent (kPreparingRebalance); when all have
/// joined, or their time is over, each hears of the new generation (kCompletingRebalance); the
/// leader's SyncGroup brings the assignment, which is stored before anybody hears of it (kStable).
class ClassicRebalance {
 public:
  /// Both arguments outlive this object.
  ClassicRebalance(Group& group, const GroupContext& context)
      : group_(group), context_(context), actions_(context.actions) {}

  void sync(const GroupReplyAddress& from, const kafka::SyncGroupRequest& request);
  [[nodiscard]] kafka::KafkaError heartbeat(const kafka::HeartbeatRequest& request);
  [[nodiscard]] kafka::KafkaError leave(const std::string& member_id,
                                        const std::optional<std::string>& instance_id,
                                        const std::string& reason);
  /// Whether a member of this generation asks, and not one that was replaced.
  [[nodiscard]] kafka::KafkaError check_member(const std::string& member_id,
                                               const std::optional<std::string>& instance_id,
                                               std::int32_t generation) const;
  void on_tick();
  /// Starts a rebalance if the group has come from the consumer protocol, which has no leader.
  void elect_missing_leader();
  /// Answers all requests that wait: the group has another coordinator or protocol now.
  void refuse_waiting(kafka::KafkaError error);

  // The steps that ClassicJoin shares.

  /// Starts a rebalance: the group enters kPreparingRebalance.
  void prepare(const std::string& reason);
  /// Begins the next generation if all members have joined.
  void maybe_complete_join();
  void respond_to_join(GroupMember& member, const GroupReplyAddress& to);
  void reject_join(const GroupReplyAddress& to, kafka::KafkaError error, std::string member_id);
  void respond_to_sync(GroupMember& member, const GroupReplyAddress& to, kafka::KafkaError error);
  /// Starts the timeout within which the member has to send SyncGroup.
  void await_sync(GroupMember& member);
  void renew_session(GroupMember& member) const;
  void store_state(GroupActions::Completion completion);

 private:
  void remove(const std::string& member_id, const std::string& reason);
  void complete_join();
  void begin_generation();
  void store_assignment(const kafka::SyncGroupRequest& request);
  void become_stable();
  /// Responds to all members that wait for their assignment.
  void respond_to_syncs(kafka::KafkaError error);

  Group& group_;
  const GroupContext& context_;
  GroupActions& actions_;
};

}  // namespace millrace::broker
