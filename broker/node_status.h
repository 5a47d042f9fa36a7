#pragma once

#include <string>

#include "broker/metadata_view.h"
#include "broker/replica_throttles.h"
#include "broker/shard_config.h"
#include "broker/shard_events.h"

namespace millrace::broker {

/// What a shard knows about the condition of its node.
struct NodeStatus {
  bool is_disk_full = false;
  std::string slow_disk{};  // why the disk counts as slow or hung; empty if it does not
  NodeCertificate certificate{};
  bool has_authorizer = false;
  std::vector<NodeLink> links{};
  std::string throttles{};  // see describe_throttles()
};

inline NodeStatus node_status_of(const ShardConfig& config, const MetadataView& metadata) {
  const DiskSlowness& disk = metadata.disk();
  return {config.is_disk_full && config.is_disk_full(),
          disk.hang.empty() ? disk.reason : disk.hang,
          config.certificate ? config.certificate() : NodeCertificate(),
          config.authorizer != nullptr,
          config.links ? config.links() : std::vector<NodeLink>(),
          describe_throttles(ReplicaThrottles::find_all(metadata.image(), *config.settings),
                             config.node_id)};
}

}  // namespace millrace::broker
