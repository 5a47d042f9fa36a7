#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "cli/client/client.h"
#include "proto/kafka/messages/describe_log_dirs.h"

namespace millrace::cli {

/// The size in bytes of each replica on some nodes, from DescribeLogDirs.
struct ReplicaSizes {
  std::map<std::tuple<NodeId, std::string, PartitionIndex>, std::int64_t> bytes;
  std::map<NodeId, std::int64_t> usable;  // free bytes of each node that reports them
  std::vector<std::string> notes;         // nodes that could not be asked

  /// Returns 0 if the size is not known.
  [[nodiscard]] std::int64_t of(NodeId node, const std::string& topic,
                                PartitionIndex partition) const;
};

Answer<kafka::DescribeLogDirsResponse> log_dirs_of(Client& client,
                                                   const kafka::MetadataResponse& metadata,
                                                   NodeId id);

/// Asks every node that holds a replica of the topics in `metadata`.
ReplicaSizes replica_sizes(Client& client, const kafka::MetadataResponse& metadata);
ReplicaSizes replica_sizes(Client& client, const kafka::MetadataResponse& metadata,
                           const std::set<NodeId>& nodes);

}  // namespace millrace::cli
