#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"

namespace millrace::health {

/// Computes whether the cluster would stay available if a whole rack were lost now: every partition
/// keeps enough replicas in sync to take writes, and the metadata quorum keeps a majority.
class RackLoss {
 public:
  struct Rack {
    std::size_t partitions = 0;  // partitions that would be offline or reject writes
    bool decides = false;        // the quorum has no majority without this rack's voters

    [[nodiscard]] bool is_safe_to_lose() const { return partitions == 0 && !decides; }
  };

  /// `racks` maps each node to its rack, and omits nodes without a rack. `voters` lists all voters.
  /// The voters in `silent` count as already lost.
  RackLoss(std::map<NodeId, std::string> racks, const std::vector<NodeId>& voters,
           const std::vector<NodeId>& silent);

  /// Adds the partition to the count of each rack whose loss would stop writes to the partition.
  /// Returns whether the partition would still accept writes after the loss of any one rack.
  bool add_partition(std::span<const NodeId> isr, std::size_t min_isr);

  [[nodiscard]] const std::map<std::string, Rack>& racks() const { return racks_; }

 private:
  [[nodiscard]] std::size_t outside(const std::string& rack, std::span<const NodeId> nodes) const;

  const std::map<NodeId, std::string> rack_of_;
  std::map<std::string, Rack> racks_;
};

}  // namespace millrace::health
