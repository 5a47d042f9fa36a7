#include <utility>

#include "broker/groups/consumer/consumer_description.h"
#include "broker/groups/consumer/consumer_heartbeat.h"
#include "broker/groups/consumer/conversion.h"
#include "broker/groups/group_coordinator.h"

/// Requests of the consumer protocol (KIP-848), and how a group comes to use it.
namespace millrace::broker {

using kafka::KafkaError;

void GroupCoordinator::install(Group& group, std::unique_ptr<ConsumerGroup> consumers) {
  members_of(group).refuse_waiting(KafkaError::kRebalanceInProgress);
  group.become_consumer_group(std::move(consumers));
  ConsumerRebalance(*group.consumer, actions_, around_.topics).start_sessions();
}

void GroupCoordinator::handle(const GroupReplyAddress& from, const GroupClient& client,
                              std::int16_t /*version*/,
                              const kafka::ConsumerGroupHeartbeatRequest& request) {
  const auto refuse = [&](const GroupRefusal& why) {
    actions_.answer(from, heartbeat_refusal(why));
  };
  const ConsumerHeartbeat heartbeat(around_, client, request);
  Group* const group = find(request.group_id);
  if (group != nullptr && group->consumer) {
    if (const auto why = heartbeat.check(*group->consumer)) return refuse(*why);
    return heartbeat.apply(*group, from);
  }
  // Clients stop for good at GROUP_ID_NOT_FOUND, which Kafka answers.
  if (MemberEpoch(request.member_epoch) != kJoinEpoch)
    return refuse({KafkaError::kUnknownMemberId, "the group has no such member; join again"});
  Group unknown;
  unknown.id = request.group_id;
  auto converted = to_consumer_group(group != nullptr ? *group : unknown, actions_.config,
                                     around_.topics.image());
  if (!converted) {
    return refuse({KafkaError::kGroupIdNotFound,
                   "this classic group cannot change its protocol while it has members: " +
                       converted.error().message +
                       "; stop them first, or set group.protocol=classic"});
  }
  if (const auto why = heartbeat.check(**converted)) return refuse(*why);
  Group& joined = make(request.group_id);
  install(joined, std::move(*converted));
  heartbeat.apply(joined, from);
}

void GroupCoordinator::handle_as_classic(Group& group, const GroupReplyAddress& from,
                                         const GroupClient& client, std::int16_t version,
                                         GroupRequest request) {
  ConsumerWriter(group, around_)
      .when_classic([this, from, client, version, request = std::move(request)](KafkaError error) {
        if (error != KafkaError::kNone) return actions_.answer(from, refusal(request, error));
        on_request(from, client, version, request);
      });
}

void GroupCoordinator::handle(const GroupReplyAddress& from, const DescribeConsumerGroup& request) {
  const Group* const group = find(request.group_id);
  if (group != nullptr && group->consumer)
    return actions_.answer(
        from, describe_consumer_group(*group->consumer, actions_.config, around_.topics.image()));
  kafka::ConsumerGroupDescribeResponse::DescribedGroup missing;
  missing.group_id = request.group_id;
  missing.error_code = KafkaError::kGroupIdNotFound;
  missing.error_message =
      "Group " + request.group_id + (group == nullptr ? " not found." : " is a classic group.");
  actions_.answer(from, std::move(missing));
}

}  // namespace millrace::broker
