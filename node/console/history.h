#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

#include "base/ids.h"

namespace millrace::node {

/// The activity of one node in a period of time. All values but the last two are sums.
struct HistoryPoint {
  TimestampMs start{0};
  double seconds = 0;  // of the period, during which the node has measured
  double bytes_in = 0;
  double bytes_out = 0;
  double messages_in = 0;
  double acks = 0;  // Produce requests that have completed
  double ack_sum_ms = 0;
  double ack_p99_ms = 0;       // the highest that was measured
  double disk_used_ratio = 0;  // the last that was measured

  friend bool operator==(const HistoryPoint&, const HistoryPoint&) = default;
};

/// A chart's time span, and the length of its periods.
struct HistoryRange {
  const char* name;
  std::int64_t span_ms;
  std::int64_t step_ms;
};
inline constexpr std::array<HistoryRange, 2> kHistoryRanges{
    {{"hour", 3'600'000, 10'000}, {"day", 86'400'000, 300'000}}};

/// Points of one node as they travel to another: a list for each of kHistoryRanges.
struct HistoryExcerpt {
  NodeId node;
  std::array<std::vector<HistoryPoint>, kHistoryRanges.size()> points{};

  friend bool operator==(const HistoryExcerpt&, const HistoryExcerpt&) = default;
};

/// The last hour and day of one node. Periods begin at multiples of their length on the wall clock,
/// so that those of different nodes can be added. A value type.
///
/// Invariant: a range has at most two points more than fit into its span.
class NodeHistory {
 public:
  using Points = std::map<TimestampMs, HistoryPoint>;  // by start

  /// Adds a measurement that has ended at `measured.start`, which is also the current time.
  void add(const HistoryPoint& measured);
  /// Takes the points of another copy, except where this one has measured the period for longer.
  void merge(const HistoryExcerpt& excerpt, TimestampMs now);
  /// Drops the points that are outside the spans that end at `now`.
  void expire(TimestampMs now);

  /// Returns the points whose periods end after `since`.
  [[nodiscard]] HistoryExcerpt excerpt(NodeId node, TimestampMs since) const;
  [[nodiscard]] const Points& points(std::size_t range) const { return ranges_.at(range); }
  [[nodiscard]] bool empty() const { return ranges_.back().empty(); }

 private:
  std::array<Points, kHistoryRanges.size()> ranges_;
};

/// Each node keeps the histories of all nodes, so that they outlast the restart or loss of one.
using ClusterHistory = std::map<NodeId, NodeHistory>;

}  // namespace millrace::node
