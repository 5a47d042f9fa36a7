#include "broker/node_status.h"

#include "broker/replica_throttles.h"
#include "controller/metadata/version_feature.h"

namespace millrace::broker {
namespace {

std::vector<std::string> topics_to_recompress(const MetadataView& metadata) {
  std::vector<std::string> names;
  if (metadata.image().version_level() >= controller::kCompressionVersion) return names;
  for (const controller::Topic* topic : metadata.image().topics()) {
    if (target_codec_of(metadata.settings(), *topic)) names.push_back(topic->name);
  }
  return names;
}

}  // namespace

NodeStatus node_status_of(const ShardConfig& config, const MetadataView& metadata) {
  const DiskSlowness& disk = metadata.disk();
  return {config.is_disk_full && config.is_disk_full(),
          disk.hang.empty() ? disk.reason : disk.hang,
          config.certificate ? config.certificate() : NodeCertificate(),
          config.authorizer != nullptr,
          config.links ? config.links() : std::vector<NodeLink>(),
          describe_throttles(ReplicaThrottles::find_all(metadata.image(), *config.settings),
                             config.node_id),
          topics_to_recompress(metadata),
          metadata.racks().unknown()};
}

}  // namespace millrace::broker
