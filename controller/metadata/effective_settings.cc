#include "controller/metadata/effective_settings.h"

namespace millrace::controller {

Settings effective_settings(const Settings& node, const MetadataImage& image, NodeId self) {
  auto settings = node;
  for (const auto& [name, value] : image.cluster_configs()) {
    // If this release rejects a value that an older one stored, the node's own value stays.
    (void)settings.set(name, value, SettingSource::kDynamicCluster);
  }
  const auto own = image.broker_configs().find(self);
  if (own == image.broker_configs().end()) return settings;
  for (const auto& [name, value] : own->second)
    (void)settings.set(name, value, SettingSource::kDynamicBroker);
  return settings;
}

}  // namespace millrace::controller
