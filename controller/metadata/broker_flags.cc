#include "controller/metadata/broker_flags.h"

namespace millrace::controller {
namespace {

std::string_view value_of_broker(const MetadataImage& image, NodeId id, std::string_view name) {
  const auto configs = image.broker_configs().find(id);
  if (configs == image.broker_configs().end()) return {};
  const auto found = configs->second.find(name);
  return found == configs->second.end() ? std::string_view() : found->second;
}

}  // namespace

bool is_demoted(const MetadataImage& image, NodeId id) {
  return value_of_broker(image, id, kDemotedSetting) == "true";
}

std::set<NodeId> demoted_brokers(const MetadataImage& image) {
  std::set<NodeId> demoted;
  for (const auto& [id, configs] : image.broker_configs()) {
    if (is_demoted(image, id)) demoted.insert(id);
  }
  return demoted;
}

bool is_cordoned(const MetadataImage& image, NodeId id) {
  return !value_of_broker(image, id, kCordonedSetting).empty();
}

}  // namespace millrace::controller
