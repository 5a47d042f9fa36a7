#pragma once

#include <string>

#include "broker/metadata_view.h"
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
  std::string throttles{};                          // see describe_throttles()
  std::vector<std::string> topics_to_recompress{};  // once millrace.version is raised
  std::vector<std::string> unknown_racks{};         // in millrace.client.racks
};

NodeStatus node_status_of(const ShardConfig& config, const MetadataView& metadata);

}  // namespace millrace::broker
