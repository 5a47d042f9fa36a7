#pragma once

#include <cstdint>
#include <vector>

#include "base/node_link.h"
#include "controller/metadata/image.h"

namespace millrace::node {

/// What the controller knows about the cluster.
struct ControllerSample {
  bool is_active = true;
  controller::ImagePtr image = controller::MetadataImage::empty();
  std::vector<NodeId> voters;
  std::uint64_t timed_out_heartbeats = 0;  // brokers that this controller fenced on a timeout
  std::uint64_t unclean_elections = 0;     // requested from this controller by an operator
  std::vector<NodeLink> links{};
  bool is_lease_expired = false;
};

}  // namespace millrace::node
