#include "node/console/history.h"

#include <algorithm>

namespace millrace::node {

void NodeHistory::add(const HistoryPoint& measured) {
  for (std::size_t range = 0; range < ranges_.size(); ++range) {
    const std::int64_t step_ms = kHistoryRanges[range].step_ms;
    const TimestampMs start(measured.start.value() / step_ms * step_ms);
    HistoryPoint& point = ranges_[range][start];
    point.start = start;
    point.seconds += measured.seconds;
    point.bytes_in += measured.bytes_in;
    point.bytes_out += measured.bytes_out;
    point.messages_in += measured.messages_in;
    point.acks += measured.acks;
    point.ack_sum_ms += measured.ack_sum_ms;
    point.ack_p99_ms = std::max(point.ack_p99_ms, measured.ack_p99_ms);
    point.disk_used_ratio = measured.disk_used_ratio;
  }
  expire(measured.start);
}

void NodeHistory::merge(const HistoryExcerpt& excerpt, TimestampMs now) {
  for (std::size_t range = 0; range < ranges_.size(); ++range) {
    for (const HistoryPoint& point : excerpt.points[range]) {
      if (point.start.value() % kHistoryRanges[range].step_ms != 0 || !(point.seconds > 0))
        continue;
      HistoryPoint& own = ranges_[range][point.start];
      if (point.seconds > own.seconds) own = point;
    }
  }
  expire(now);
}

void NodeHistory::expire(TimestampMs now) {
  for (std::size_t range = 0; range < ranges_.size(); ++range) {
    Points& points = ranges_[range];
    const auto& [name, span_ms, step_ms] = kHistoryRanges[range];
    points.erase(points.begin(), points.lower_bound(TimestampMs(now.value() - span_ms)));
    // The clock of another node may be slightly ahead.
    points.erase(points.upper_bound(TimestampMs(now.value() + step_ms)), points.end());
  }
}

HistoryExcerpt NodeHistory::excerpt(NodeId node, TimestampMs since) const {
  HistoryExcerpt excerpt{node};
  for (std::size_t range = 0; range < ranges_.size(); ++range) {
    const Points& points = ranges_[range];
    const TimestampMs ended(std::max<std::int64_t>(0, since.value()) -
                            kHistoryRanges[range].step_ms);
    for (auto next = points.upper_bound(ended); next != points.end(); ++next)
      excerpt.points[range].push_back(next->second);
  }
  return excerpt;
}

}  // namespace millrace::node
