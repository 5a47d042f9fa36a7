#pragma once

#include <optional>
#include <string>

#include "broker/groups/consumer/consumer_rebalance.h"
#include "broker/groups/consumer/consumer_writer.h"
#include "proto/kafka/messages/consumer_group_heartbeat.h"

namespace millrace::broker {

/// One ConsumerGroupHeartbeat whose fields the handler has found well-formed.
class ConsumerHeartbeat {
 public:
  /// All outlive it.
  ConsumerHeartbeat(const GroupContext& context, const GroupClient& client,
                    const kafka::ConsumerGroupHeartbeatRequest& request);

  /// Why the group does not take it. Changes nothing.
  [[nodiscard]] std::optional<GroupRefusal> check(const ConsumerGroup& group) const;
  /// Requires: check() has found nothing.
  void apply(Group& group, const GroupReplyAddress& from) const;

 private:
  [[nodiscard]] std::optional<GroupRefusal> check_join(const ConsumerGroup& group) const;
  [[nodiscard]] std::optional<GroupRefusal> check_member(const ConsumerGroup& group) const;
  [[nodiscard]] bool has_valid_epoch(const ConsumerMember& member) const;
  /// Nothing when the request leaves the profile as it is.
  [[nodiscard]] std::optional<MemberProfile> new_profile(const ConsumerGroup& group) const;
  void leave(ConsumerGroup& group) const;
  void stay(ConsumerGroup& group, kafka::ConsumerGroupHeartbeatResponse& response) const;

  const GroupContext& context_;
  const GroupClient& client_;
  const kafka::ConsumerGroupHeartbeatRequest& request_;
  const std::string member_id_;
  MemberReport report_;
};

GroupResponse heartbeat_refusal(const GroupRefusal& refusal);

}  // namespace millrace::broker
