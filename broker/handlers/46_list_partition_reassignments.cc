#include "broker/handlers/46_list_partition_reassignments.h"

#include "broker/replica_throttles.h"
#include "controller/metadata/reassignment.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;
using kafka::ListPartitionReassignmentsResponse;

/// Adds the partition to the response if it exists and is being reassigned.
void add(const controller::Topic& topic, PartitionIndex index,
         ListPartitionReassignmentsResponse& response) {
  const auto place = static_cast<std::size_t>(index.value());
  if (place >= topic.partitions.size() || !is_reassigning(topic.partitions[place])) return;
  const controller::Partition& state = topic.partitions[place];
  if (response.topics.empty() || response.topics.back().name != topic.name)
    response.topics.emplace_back().name = topic.name;
  response.topics.back().partitions.push_back({index,
                                               state.replicas,
                                               replicas_in(state, state.adding),
                                               replicas_in(state, state.removing),
                                               {}});
}

void add_throttles(HandlerContext& context, ListPartitionReassignmentsResponse& response) {
  const controller::MetadataImage& image = context.metadata().image();
  std::map<TopicPartitionId, std::string> limits;
  for (const ThrottledReplica& each : ReplicaThrottles::find_all(image, *context.config().settings))
    limits[each.id] = each.describe_limit();
  for (auto& topic : response.topics) {
    const TopicId id = image.topic(topic.name)->id;
    for (auto& partition : topic.partitions)
      partition.throttle = limits[{id, partition.partition_index}];
  }
}

}  // namespace

void start_list_partition_reassignments(HandlerContext& context, Call call,
                                        kafka::ListPartitionReassignmentsRequest request) {
  ListPartitionReassignmentsResponse response;
  if (!context.access(call).cluster(Operation::kDescribe)) {
    response.error_code = KafkaError::kClusterAuthorizationFailed;
    response.error_message = "not allowed to describe the cluster";
    return context.reply(call, response);
  }
  const controller::MetadataImage& image = context.metadata().image();
  if (request.topics) {
    for (const auto& asked : *request.topics) {
      const controller::Topic* const topic = image.topic(asked.name);
      if (topic == nullptr) continue;
      for (const PartitionIndex index : asked.partition_indexes) add(*topic, index, response);
    }
  } else {
    for (const controller::Topic* topic : image.topics()) {
      for (std::size_t i = 0; i < topic->partitions.size(); ++i)
        add(*topic, PartitionIndex(static_cast<std::int32_t>(i)), response);
    }
  }
  if (!response.topics.empty()) add_throttles(context, response);
  context.reply(call, response);
}

}  // namespace millrace::broker
