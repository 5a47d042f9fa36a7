#include "cli/commands/eligible_replicas.h"

#include <algorithm>

#include "proto/kafka/messages/describe_topic_partitions.h"

namespace millrace::cli {

std::map<PartitionIndex, std::vector<std::int32_t>> eligible_replicas(Client& client,
                                                                      const MetadataTopic& topic) {
  std::map<PartitionIndex, std::vector<std::int32_t>> eligible;
  PartitionIndex told_end(0);  // an answer has a limited number of partitions
  for (const auto& wanted : topic.partitions) {
    if (wanted.leader_id != kNoNode || wanted.partition_index < told_end) continue;
    const auto told = client.ask<kafka::DescribeTopicPartitionsResponse>([&](std::int16_t) {
      kafka::DescribeTopicPartitionsRequest request;
      request.topics.emplace_back().name = topic.name.value_or("");
      request.cursor =
          decltype(request.cursor)::value_type{topic.name.value_or(""), wanted.partition_index};
      return request;
    });
    if (!told || told->topics.empty()) break;
    for (const auto& partition : told->topics.front().partitions) {
      told_end = PartitionIndex(partition.partition_index.value() + 1);
      if (partition.leader_id != kNoNode || !partition.eligible_leader_replicas) continue;
      for (const NodeId node : *partition.eligible_leader_replicas)
        eligible[partition.partition_index].push_back(node.value());
    }
  }
  return eligible;
}

}  // namespace millrace::cli
