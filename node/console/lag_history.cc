#include "node/console/lag_history.h"

#include <algorithm>
#include <utility>

#include "base/crc32c.h"

namespace millrace::node {

void LagHistory::add(std::span<const broker::GroupSummary> groups, TimestampMs now) {
  const auto bytes_of = [](const broker::GroupSummary& group) {
    return group.id.size() + kLagPointsMax * sizeof(LagPoint);
  };
  std::map<std::string, Series> previous = std::exchange(series_, {});
  std::uint64_t bytes = 0;
  for (const broker::GroupSummary& group : groups) {
    if (series_.insert(previous.extract(group.id)).inserted) bytes += bytes_of(group);
  }
  for (const broker::GroupSummary& group : groups) {
    if (!series_.contains(group.id)) {
      // Abandoned groups must not take all the room.
      const std::uint64_t limit = group.member_count > 0 ? bytes_max_ : bytes_max_ / 2;
      if (group.lags.empty() || bytes + bytes_of(group) > limit) continue;
      bytes += bytes_of(group);
    }
    add_point(series_[group.id], group, now);
  }
}

void LagHistory::add_point(Series& series, const broker::GroupSummary& group, TimestampMs now) {
  // The viewer's rights are checked only for the topics that the group still has.
  std::uint32_t checksum = 0;
  for (const auto& lag : group.lags) checksum += crc32c(lag.topic.uuid().bytes());
  if (std::exchange(series.topics_checksum, checksum) != checksum) series.points.clear();
  LagPoint point{now};
  for (const broker::GroupSummary::TopicLag& lag : group.lags) {
    if (!lag.is_known) return;
    point.records += lag.records;
    point.age_ms = std::max(point.age_ms, lag.age_ms);
  }
  // The clock may have been set back.
  std::erase_if(series.points, [&](const LagPoint& each) { return each.time >= now; });
  if (series.points.size() >= kLagPointsMax) series.points.erase(series.points.begin());
  series.points.reserve(kLagPointsMax);
  series.points.push_back(point);
}

std::vector<LagPoint> LagHistory::points_of(const std::string& group) const {
  const auto found = series_.find(group);
  return found != series_.end() ? found->second.points : std::vector<LagPoint>();
}

/// The median of the slopes between all pairs, because the lag jumps at each commit, and at the
/// first one of a partition.
std::optional<double> lag_growth(std::span<const LagPoint> points) {
  constexpr double kWindowSeconds = 120;
  const auto seconds = [&](const LagPoint& point) {
    return (static_cast<double>(point.time.value()) -
            static_cast<double>(points.back().time.value())) /
           1000;
  };
  while (points.size() > kLagPointsMax ||
         (!points.empty() && seconds(points.front()) < -kWindowSeconds))
    points = points.subspan(1);
  if (points.size() < 3) return std::nullopt;
  std::vector<double> slopes;
  for (const LagPoint& from : points) {
    for (const LagPoint& to : points) {
      if (seconds(from) < seconds(to))
        slopes.push_back((static_cast<double>(to.records) - static_cast<double>(from.records)) /
                         (seconds(to) - seconds(from)));
    }
  }
  if (slopes.empty()) return std::nullopt;
  std::ranges::sort(slopes);
  return slopes[(slopes.size() - 1) / 2];
}

}  // namespace millrace::node
