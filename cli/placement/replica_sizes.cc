#include "cli/placement/replica_sizes.h"

#include <fmt/format.h>

#include "proto/kafka/messages/describe_log_dirs.h"

namespace millrace::cli {

std::int64_t ReplicaSizes::of(NodeId node, const std::string& topic,
                              PartitionIndex partition) const {
  const auto found = bytes.find({node, topic, partition});
  return found == bytes.end() ? 0 : found->second;
}

Answer<kafka::DescribeLogDirsResponse> log_dirs_of(Client& client,
                                                   const kafka::MetadataResponse& metadata,
                                                   NodeId id) {
  CLI_LET(node, client.advertised_node(metadata, id));
  kafka::DescribeLogDirsRequest request;
  request.topics = std::nullopt;
  CLI_LET(told, node->ask<kafka::DescribeLogDirsResponse>([&](std::int16_t) { return request; }));
  if (told.error_code == kafka::KafkaError::kNone) return std::move(told);
  return problem(refused_by_node(told.error_code, "", to_string(id),
                                 "cannot describe the log directories of node " + to_string(id)));
}

ReplicaSizes replica_sizes(Client& client, const kafka::MetadataResponse& metadata) {
  std::set<NodeId> nodes;
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions)
      nodes.insert(partition.replica_nodes.begin(), partition.replica_nodes.end());
  }
  return replica_sizes(client, metadata, nodes);
}

ReplicaSizes replica_sizes(Client& client, const kafka::MetadataResponse& metadata,
                           const std::set<NodeId>& nodes) {
  ReplicaSizes sizes;
  for (const NodeId id : nodes) {
    const auto told = log_dirs_of(client, metadata, id);
    if (!told) {
      sizes.notes.push_back(fmt::format("the replica sizes of node {} are not known: {}",
                                        to_string(id), told.error().message));
      continue;
    }
    for (const auto& directory : told->results) {
      if (directory.usable_bytes >= 0) sizes.usable[id] += directory.usable_bytes;
      for (const auto& topic : directory.topics) {
        for (const auto& partition : topic.partitions)
          sizes.bytes[{id, topic.name, partition.partition_index}] = partition.partition_size;
      }
    }
  }
  return sizes;
}

}  // namespace millrace::cli
