#pragma once

#include <string>
#include <vector>

#include "broker/groups/group.h"
#include "broker/groups/group_context.h"

namespace millrace::broker {

/// The members and their subscriptions, as JoinGroup returns them to the group's leader.
std::vector<kafka::JoinGroupResponse::JoinGroupResponseMember> members_for_leader(
    const Group& group);

/// The classic group protocol (JoinGroup, SyncGroup, Heartbeat and LeaveGroup): members join a
/// generation, the group leader assigns partitions, and each member receives its own assignment. An
/// object handles one event of one group; all state is in the Group.
///
/// A rebalance starts when a member joins, leaves or times out (kPreparingRebalance). When all
/// members have joined, or the rebalance timeout has passed, the JoinGroup responses announce the
/// new generation (kCompletingRebalance). The leader's SyncGroup carries the assignment, which is
/// committed to the log before any member receives it (kStable).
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
  /// Returns kNone if the sender is a member of the current generation and has not been fenced.
  [[nodiscard]] kafka::KafkaError check_member(const std::string& member_id,
                                               const std::optional<std::string>& instance_id,
                                               std::int32_t generation) const;
  void on_tick();
  /// Starts a rebalance to elect a group leader if the group was converted from the consumer
  /// protocol, which has no leader.
  void elect_missing_leader();
  /// Fails all waiting requests, because the group has another coordinator or protocol now.
  void fail_waiting_requests(kafka::KafkaError error);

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
