#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/placement/cluster_placement.h"

/// The partitions that a command line names: TOPIC, TOPIC PARTITION, or nothing for all.
namespace millrace::cli {

Answer<PartitionIndex> parse_partition(const std::string& text);
Problem no_such_partition(const std::string& topic, PartitionIndex index);

/// Returns the partitions of `all` that the arguments name. Fails if there is no such partition.
Answer<std::vector<PlacedPartition>> chosen_partitions(const Invocation& invocation,
                                                       const ClusterPlacement& all);

}  // namespace millrace::cli
