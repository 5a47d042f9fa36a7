#include "broker/handlers/group_call.h"

#include "base/utf8.h"
#include "broker/groups/group_host.h"

namespace millrace::broker {

using kafka::KafkaError;

GroupPlace find_group(Desk& desk, const Call& call, Operation operation,
                      const std::string& group_id) {
  if (!desk.access(call).group(operation, group_id))
    return {KafkaError::kGroupAuthorizationFailed, {}};
  if (group_id.size() > kGroupNameBytesMax || !is_utf8(group_id))
    return {KafkaError::kInvalidGroupId, {}};
  const auto* const topic = desk.metadata().image().topic(std::string_view(kOffsetsTopic));
  if (topic == nullptr) return {KafkaError::kCoordinatorNotAvailable, {}};
  const PartitionIndex index =
      offsets_partition_of(group_id, static_cast<std::int32_t>(topic->partitions.size()));
  const NodeId leader = topic->partitions[static_cast<std::size_t>(index.value())].leader;
  if (leader != desk.config().node_id) return {KafkaError::kNotCoordinator, {}};
  return {KafkaError::kNone, {topic->id, index}};
}

void ask_group(Desk& desk, const Call& call, Token token, std::uint32_t slot,
               const TopicPartitionId& id, GroupRequest request) {
  // librdkafka does not, and its bindings give it many names; it always sends one.
  const std::string& software = desk.software(call.id.connection).name;
  const bool takes_short_intervals =
      software.empty() || software == "apache-kafka-java" || software == "kgo";
  desk.ask(desk.owner_of(id), GroupAsk{desk.asker(token), slot, id,
                                       GroupClient{call.context.client_id, call.context.client_host,
                                                   call.context.principal, takes_short_intervals},
                                       call.version, std::move(request)});
}

}  // namespace millrace::broker
