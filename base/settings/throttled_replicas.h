#pragma once

#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/ids.h"

namespace millrace {

inline constexpr std::string_view kLeaderThrottledReplicas =
    "leader.replication.throttled.replicas";
inline constexpr std::string_view kFollowerThrottledReplicas =
    "follower.replication.throttled.replicas";

/// The value of one of those two topic settings.
struct ThrottledReplicas {
  bool has_all = false;
  std::set<std::pair<PartitionIndex, NodeId>> replicas{};

  [[nodiscard]] bool contains(PartitionIndex partition, NodeId node) const {
    return has_all || replicas.contains({partition, node});
  }
};

/// Returns nullopt unless the text is empty, "*", or PARTITION:NODE pairs with commas between.
std::optional<ThrottledReplicas> parse_throttled_replicas(std::string_view text);

}  // namespace millrace
