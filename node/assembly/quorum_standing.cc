#include "node/assembly/quorum_standing.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

namespace millrace::node {
namespace {

std::string list_of(const std::vector<NodeId>& nodes) {
  std::vector<std::int32_t> numbers;
  std::transform(nodes.begin(), nodes.end(), std::back_inserter(numbers),
                 [](NodeId id) { return id.value(); });
  return fmt::format("{}", fmt::join(numbers, ", "));
}

}  // namespace

std::string describe(const QuorumStanding& standing) {
  if (!standing.obstacle.empty()) return standing.obstacle;
  const auto node = standing.node.value();
  if (standing.voters.empty()) {
    return fmt::format(
        "node {} has not heard of any voter yet, where controller.quorum.voters and "
        "controller.quorum.bootstrap.servers say that they are",
        node);
  }
  std::vector<NodeId> missing;
  for (const auto id : standing.voters) {
    if (id != standing.node && !standing.reached.contains(id)) missing.push_back(id);
  }
  const auto known = fmt::format("node {}, at epoch {} of voters {},", node, standing.epoch,
                                 list_of(standing.voters));
  if (!standing.reformatted.empty()) {
    return fmt::format(
        "{} finds a new disk without a vote in {}: start a majority of the voters with their old "
        "disks; if those are lost, see docs/operations/recovery.md",
        known, list_of(standing.reformatted));
  }
  if (missing.empty()) return known + " reaches all of them, which are to elect a leader";
  return fmt::format("{} does not reach {}: start the nodes that are down, or check the network",
                     known, list_of(missing));
}

}  // namespace millrace::node
