#include "broker/racks.h"

#include "base/settings/replica_selector.h"
#include "controller/metadata/version_feature.h"

namespace millrace::broker {

Racks Racks::from(const controller::MetadataImage& image, const Settings& settings, NodeId self) {
  Racks racks;
  for (const auto& [id, broker] : image.brokers()) {
    if (id == self) racks.own = broker.rack;
    if (!broker.rack.empty()) racks.of_nodes.insert(broker.rack);
  }
  racks.of_clients =
      parse_subnet_racks(settings.get_list(kClientRacksSetting)).value_or(SubnetRacks());
  racks.has_selector = settings.text("replica.selector.class") == kRackAwareSelector;
  racks.redirects_known_clients =
      !racks.of_clients.empty() && image.version_level() >= controller::kClientRacksVersion;
  return racks;
}

std::vector<std::string> Racks::unknown() const {
  std::set<std::string> unknown;
  for (const auto& [subnet, rack] : of_clients) {
    if (!of_nodes.contains(rack)) unknown.insert(rack);
  }
  return {unknown.begin(), unknown.end()};
}

}  // namespace millrace::broker
