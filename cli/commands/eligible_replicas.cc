#include "cli/commands/eligible_replicas.h"

#include <algorithm>

#include "proto/kafka/messages/describe_topic_partitions.h"

namespace millrace::cli {

std::map<PartitionIndex, std::vector<std::int32_t>> eligible_replicas(Client& client,
                                                                      const MetadataTopic& topic) {
  std::map<PartitionIndex, std::vector<std::int32_t>> eligible;
  PartitionIndex described_end(0);  // a response has a limited number of partitions
  for (const auto& wanted : topic.partitions) {
    if (wanted.leader_id != kNoNode || wanted.partition_index < described_end) continue;
    const auto response = client.ask<kafka::DescribeTopicPartitionsResponse>([&](std::int16_t) {
      kafka::DescribeTopicPartitionsRequest request;
      request.topics.emplace_back().name = topic.name.value_or("");
      request.cursor =
          decltype(request.cursor)::value_type{topic.name.value_or(""), wanted.partition_index};
      return request;
    });
    if (!response || response->topics.empty()) break;
    for (const auto& partition : response->topics.front().partitions) {
      described_end = PartitionIndex(partition.partition_index.value() + 1);
      if (partition.leader_id != kNoNode || !partition.eligible_leader_replicas) continue;
      for (const NodeId node : *partition.eligible_leader_replicas)
        eligible[partition.partition_index].push_back(node.value());
    }
  }
  return eligible;
}

}  // namespace millrace::cli
