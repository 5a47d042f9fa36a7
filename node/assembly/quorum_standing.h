#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"

namespace millrace::node {

/// What one node knows of a quorum that has no leader.
struct QuorumStanding {
  NodeId node;
  std::int32_t epoch = 0;
  std::vector<NodeId> voters;
  std::set<NodeId> reached;           // nodes that it is connected to
  std::string obstacle{};             // see formation_obstacle()
  std::vector<NodeId> reformatted{};  // voters whose node now has another directory
};

/// For the operator who has to mend it: which node says so, its epoch, the voters, and which of
/// them it does not reach. The end of a sentence.
std::string describe(const QuorumStanding& standing);

}  // namespace millrace::node
