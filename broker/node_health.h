#pragma once

#include "broker/metadata_view.h"
#include "broker/shard_config.h"
#include "health/node_health.h"

/// The parts of the node's health report that a shard makes.
namespace millrace::broker {

/// What every shard knows about the condition of its node.
health::NodeCondition node_condition_of(const ShardConfig& config, const MetadataView& metadata);

/// Whether the replica belongs to NodeHealth::faulty_replicas.
bool is_faulty(const PartitionStats& stats);
health::ReplicaReport replica_report_of(const PartitionStats& stats);

}  // namespace millrace::broker
