#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "node/console/node_report.h"

namespace millrace::node {

inline constexpr std::chrono::seconds kLagPointInterval{15};
inline constexpr std::size_t kLagPointsMax = 240;

/// The lag of the groups that this node coordinates, in the last hour. Owned by the NodeReporter,
/// on the HTTP loop. A group's history ends when another node coordinates it.
class LagHistory {
 public:
  /// Takes at most 1/128 of the node's memory.
  explicit LagHistory(std::uint64_t memory_limit_bytes) : bytes_max_(memory_limit_bytes / 128) {}

  /// `groups` are all that the node coordinates.
  void add(std::span<const broker::GroupSummary> groups, TimestampMs now);
  [[nodiscard]] std::vector<LagPoint> points_of(const std::string& group) const;

 private:
  struct Series {
    std::uint32_t topics_checksum = 0;
    std::vector<LagPoint> points;
  };
  static void add_point(Series& series, const broker::GroupSummary& group, TimestampMs now);

  const std::uint64_t bytes_max_;
  std::map<std::string, Series> series_;
};

/// Returns by how many records a second the lag has grown in the last two minutes, or nothing with
/// fewer than three points.
std::optional<double> lag_growth(std::span<const LagPoint> points);

}  // namespace millrace::node
