#include "health/rack_loss.h"

#include <algorithm>
#include <utility>

namespace millrace::health {

RackLoss::RackLoss(std::map<NodeId, std::string> racks, const std::vector<NodeId>& voters,
                   const std::vector<NodeId>& silent)
    : rack_of_(std::move(racks)) {
  auto heard = voters;
  std::erase_if(heard, [&](NodeId id) {
    return std::find(silent.begin(), silent.end(), id) != silent.end();
  });
  for (const auto& [node, rack] : rack_of_) racks_[rack];
  for (auto& [name, rack] : racks_)
    rack.decides = !voters.empty() && outside(name, heard) < voters.size() / 2 + 1;
}

std::size_t RackLoss::outside(const std::string& rack, std::span<const NodeId> nodes) const {
  return static_cast<std::size_t>(std::count_if(nodes.begin(), nodes.end(), [&](NodeId id) {
    const auto found = rack_of_.find(id);
    return found == rack_of_.end() || found->second != rack;
  }));
}

bool RackLoss::add_partition(std::span<const NodeId> isr, std::size_t min_isr) {
  bool is_safe = true;
  for (auto& [name, rack] : racks_) {
    if (outside(name, isr) >= std::max<std::size_t>(min_isr, 1)) continue;
    ++rack.partitions;
    is_safe = false;
  }
  return is_safe;
}

}  // namespace millrace::health
