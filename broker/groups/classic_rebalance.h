#pragma once

#include <functional>
#include <memory>
#include <string>

#include "broker/groups/group.h"
#include "broker/groups/group_actions.h"

namespace millrace::broker {

/// Whether it has protocols, and names that fit into records.
bool is_well_formed(const kafka::JoinGroupRequest& request);
/// Whether the client has to join again with an id from the coordinator.
bool needs_member_id(const kafka::JoinGroupRequest& request, std::int16_t version);
std::string member_id_prefix(const GroupClient& client, const kafka::JoinGroupRequest& request);
void update_member(GroupMember& member, const GroupClient& client,
                   const kafka::JoinGroupRequest& request);

/// Membership by JoinGroup, SyncGroup, Heartbeat and LeaveGroup: members join a generation, its
/// leader assigns partitions, everybody hears of its own. A value for one event on one group; all
/// state is in the Group.
///
/// Story of a rebalance: someone joins, leaves or falls silent (kPreparingRebalance); when all have
/// joined, or their time is over, each hears of the new generation (kCompletingRebalance); the
/// leader's SyncGroup brings the assignment, which is stored before anybody hears of it (kStable).
class ClassicRebalance {
 public:
  /// Null when the group is gone: what was stored is told later.
  using Find = std::function<Group*(const std::string& group_id)>;

  /// All outlive it; `find` also what it stores.
  ClassicRebalance(Group& group, GroupActions& actions, const Find& find)
      : group_(group), actions_(actions), find_(find) {}

  void join(const GroupReplyAddress& from, const GroupClient& client, std::int16_t version,
            const kafka::JoinGroupRequest& request);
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

 private:
  [[nodiscard]] bool accepts(const kafka::JoinGroupRequest& request) const;
  void join_new(const GroupReplyAddress& from, const GroupClient& client, std::int16_t version,
                const kafka::JoinGroupRequest& request);
  void join_again(const GroupReplyAddress& from, const GroupClient& client,
                  const kafka::JoinGroupRequest& request);
  void add(const std::string& member_id, const GroupReplyAddress& from, const GroupClient& client,
           const kafka::JoinGroupRequest& request);
  void replace_static(const GroupReplyAddress& from, const GroupClient& client,
                      std::int16_t version, const kafka::JoinGroupRequest& request);
  void refuse_join(const GroupReplyAddress& from, kafka::KafkaError error, std::string member_id);
  void wait_to_join(GroupMember& member, const GroupReplyAddress& from);
  void await_sync(GroupMember& member);
  void answer_join(GroupMember& member, const GroupReplyAddress& to);
  void answer_sync(GroupMember& member, const GroupReplyAddress& to, kafka::KafkaError error);
  void remove(const std::string& member_id, const std::string& reason);
  void prepare(const std::string& reason);
  void maybe_complete_join();
  void complete_join();
  void begin_generation();
  void store_assignment(const kafka::SyncGroupRequest& request);
  void begin_reading();
  /// All that wait for their assignment.
  void answer_syncs(kafka::KafkaError error);
  void store_state(GroupActions::Told told);
  void renew_session(GroupMember& member) const;

  Group& group_;
  GroupActions& actions_;
  const Find& find_;
};

}  // namespace millrace::broker
