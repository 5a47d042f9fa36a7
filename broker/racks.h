#pragma once

#include <set>
#include <string>

#include "base/ids.h"
#include "base/settings/settings.h"
#include "base/settings/subnet_racks.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

/// The racks of the cluster's nodes and clients, as one node sees them.
struct Racks {
  std::string own;  // empty without broker.rack
  std::set<std::string> of_nodes;
  SubnetRacks of_clients;
  bool has_selector = false;             // replica.selector.class is RackAwareReplicaSelector
  bool redirects_known_clients = false;  // for millrace.client.racks

  static Racks from(const controller::MetadataImage& image, const Settings& settings, NodeId self);

  /// The racks in millrace.client.racks that have no node.
  [[nodiscard]] std::vector<std::string> unknown() const;
};

}  // namespace millrace::broker
