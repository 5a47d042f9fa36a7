#pragma once

#include <string>
#include <vector>

#include "broker/shard.h"
#include "node/console/node_report.h"

/// The parts of a node's reports that one shard has. The functions that take a shard run on its
/// loop.
namespace millrace::node {

NodeReport report_replicas_of_topic(const broker::Shard& shard, TopicId topic);
NodeReport report_replicas(const broker::Shard& shard, const std::vector<TopicPartitionId>& ids);
NodeReport report_groups(const broker::Shard& shard);
NodeReport report_group(const broker::Shard& shard, const std::string& id);
NodeReport report_share_partitions(const broker::Shard& shard, const std::string& group);
NodeReport report_mirrors(const broker::Shard& shard);

}  // namespace millrace::node
