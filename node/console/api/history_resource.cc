#include <fmt/format.h>

#include <algorithm>

#include "node/console/api/resources.h"

namespace millrace::node {
namespace {

/// The newest points of another node arrive a few seconds late. The chart ends where all nodes have
/// points, so that it does not drop at its right edge; a node that is further behind is left out.
constexpr std::int64_t kHistoryDelayMaxMs = 30'000;

/// The first and the last period to show; the last is smaller if there is none.
std::pair<std::int64_t, std::int64_t> shown_periods(const ApiCall& call, std::size_t range) {
  const std::int64_t now = call.wall_now.value();
  std::int64_t first = now + 1;
  std::int64_t last = now;
  for (const auto& [node, history] : call.history) {
    const NodeHistory::Points& points = history.points(range);
    if (points.empty()) continue;
    first = std::min(first, points.begin()->first.value());
    const std::int64_t newest = points.rbegin()->first.value();
    if (now - (newest + kHistoryRanges[range].step_ms) < kHistoryDelayMaxMs)
      last = std::min(last, newest);
  }
  return {first, last};
}

/// The sum of the nodes in one period.
struct ClusterPoint {
  std::int64_t nodes = 0;
  Traffic traffic;
  double acks = 0;
  double ack_sum_ms = 0;
  double ack_p99_ms = 0;

  void add(const HistoryPoint& point) {
    ++nodes;
    traffic.add({point.bytes_in / point.seconds, point.bytes_out / point.seconds,
                 point.messages_in / point.seconds});
    acks += point.acks;
    ack_sum_ms += point.ack_sum_ms;
    ack_p99_ms = std::max(ack_p99_ms, point.ack_p99_ms);
  }
};

Json history_json(const ApiCall& call, std::size_t range) {
  const auto [first, last] = shown_periods(call, range);
  const std::int64_t step_ms = kHistoryRanges[range].step_ms;
  std::vector<ClusterPoint> sums(
      last < first ? 0 : static_cast<std::size_t>((last - first) / step_ms + 1));
  Json disks = Json::array();
  for (const auto& [node, history] : call.history) {
    Json ratios(sums.size(), nullptr);
    for (const auto& [start, point] : history.points(range)) {
      const auto period = static_cast<std::size_t>((start.value() - first) / step_ms);
      if (period >= sums.size()) break;
      sums[period].add(point);
      ratios[period] = rounded_if(point.disk_used_ratio > 0, point.disk_used_ratio, 100'000);
    }
    disks.push_back({{"node_id", node.value()}, {"used_ratio", std::move(ratios)}});
  }
  Json json{{"start", first}, {"step_ms", step_ms}, {"disks", std::move(disks)}};
  const auto add_series = [&](const char* name,
                              const std::function<Json(const ClusterPoint&)>& value) {
    Json& series = json[name] = Json::array();
    for (const ClusterPoint& sum : sums) series.push_back(value(sum));
  };
  add_series("nodes", [](const auto& sum) { return Json(sum.nodes); });
  for (const auto& [name, member] :
       {std::pair("bytes_in", &Traffic::bytes_in), std::pair("bytes_out", &Traffic::bytes_out),
        std::pair("messages_in", &Traffic::messages_in)}) {
    add_series(name, [rate = member](const auto& sum) {
      return json_of(number_if(sum.nodes > 0, sum.traffic.*rate));
    });
  }
  add_series("ack_mean_ms", [](const auto& sum) {
    return rounded_if(sum.acks > 0, sum.ack_sum_ms / std::max(sum.acks, 1.0), 100);
  });
  add_series("ack_p99_ms",
             [](const auto& sum) { return rounded_if(sum.acks > 0, sum.ack_p99_ms, 100); });
  return json;
}

}  // namespace

Result<Json> render_history(const ApiCall& call) {
  const std::string_view name = parameter(call.query, "range");
  for (std::size_t range = 0; range < kHistoryRanges.size(); ++range) {
    if (name.empty() || name == kHistoryRanges[range].name) return history_json(call, range);
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("range is '{}'; it takes hour or day", name));
}

}  // namespace millrace::node
