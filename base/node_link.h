#pragma once

#include <cstdint>

#include "base/ids.h"

namespace millrace {

/// The link from one node to another, as the first one reports it for the cluster's health.
struct NodeLink {
  NodeId to;
  bool is_broken = false;               // in at least one direction
  std::int32_t slow_round_trip_ms = 0;  // 0 unless the link is slow
  /// The two nodes' histories, or their images at one offset, differ.
  bool has_other_metadata = false;
  bool is_space_low = false;  // on the disk of the other node

  friend bool operator==(const NodeLink&, const NodeLink&) = default;
};

}  // namespace millrace
