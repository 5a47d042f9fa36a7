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
    std::size_t partitions = 0;  // that would have no leader, or refuse writes
    bool decides = false;        // without its voters there is no majority

    [[nodiscard]] bool is_safe_to_lose() const { return partitions == 0 && !decides; }
  };

  /// `racks` has the rack of each node that has one. `voters` are all voters; those that are also
  /// in `silent` count as lost already.
  RackLoss(std::map<NodeId, std::string> racks, const std::vector<NodeId>& voters,
           const std::vector<NodeId>& silent);

  /// Returns whether the partition would still accept writes after the loss of any one rack.
  bool add_partition(std::span<const NodeId> isr, std::size_t min_isr);

  [[nodiscard]] const std::map<std::string, Rack>& racks() const { return racks_; }

 private:
  [[nodiscard]] std::size_t outside(const std::string& rack, std::span<const NodeId> nodes) const;

  const std::map<NodeId, std::string> rack_of_;
  std::map<std::string, Rack> racks_;
};

}  // namespace millrace::health
