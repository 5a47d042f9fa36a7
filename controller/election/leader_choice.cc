#include "controller/election/leader_choice.h"

#include <tuple>

namespace millrace::controller {

NodeId LeaderChoice::choose(const Partition& partition,
                            const std::function<bool(NodeId)>& is_eligible) const {
  const auto rank = [&](NodeId id) {
    const auto gained = gained_.find(id);
    return std::tuple(demoted_.contains(id), id != partition.replicas.front(),
                      gained == gained_.end() ? 0 : gained->second);
  };
  NodeId best = kNoNode;
  for (const NodeId id : partition.replicas) {
    if (is_eligible(id) && (best == kNoNode || rank(id) < rank(best))) best = id;
  }
  return best;
}

}  // namespace millrace::controller
