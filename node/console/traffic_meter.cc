#include "node/console/traffic_meter.h"

#include <algorithm>

namespace millrace::node {
namespace {

broker::TopicCounters sum_of_topics(const ShardTraffic& shard) {
  broker::TopicCounters sum;
  for (const auto& [name, counters] : shard.topics) sum.add(counters);
  return sum;
}

Traffic traffic_between(const broker::TopicCounters& before, const broker::TopicCounters& after,
                        double seconds) {
  // The counters of a topic begin at 0 again when it is recreated.
  const auto rate = [seconds](std::uint64_t from, std::uint64_t to) {
    return static_cast<double>(to >= from ? to - from : to) / seconds;
  };
  return {rate(before.bytes_in, after.bytes_in), rate(before.bytes_out, after.bytes_out),
          rate(before.messages_in, after.messages_in)};
}

}  // namespace

HistoryPoint TrafficMeter::observe(std::vector<ShardTraffic> shards, MonotonicTime now) {
  HistoryPoint point;
  point.seconds = std::chrono::duration<double>(now - std::exchange(observed_at_, now)).count();
  shards_.resize(shards.size());
  total_ = {};
  by_topic_.clear();
  DurationHistogram produce_times;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    const ShardTraffic& before = shards_[i];
    const ShardTraffic& after = shards[i];
    add_topics(before, after, point.seconds);
    total_.add(traffic_between(sum_of_topics(before), sum_of_topics(after), point.seconds));
    produce_times.merge(after.produce_times);
    point.acks += static_cast<double>(after.produce_times.count() - before.produce_times.count());
    point.ack_sum_ms += after.produce_times.sum_ms() - before.produce_times.sum_ms();
  }
  shards_ = std::move(shards);
  ack_p99_ms_ = produce_times.quantile_ms(0.99, now);
  point.bytes_in = total_.bytes_in * point.seconds;
  point.bytes_out = total_.bytes_out * point.seconds;
  point.messages_in = total_.messages_in * point.seconds;
  if (point.acks > 0) point.ack_p99_ms = ack_p99_ms_.value_or(0);
  return point;
}

void TrafficMeter::add_topics(const ShardTraffic& before, const ShardTraffic& after,
                              double seconds) {
  const broker::TopicCounters none;
  auto earlier = before.topics.begin();
  for (const auto& [name, counters] : after.topics) {
    while (earlier != before.topics.end() && earlier->first < name) ++earlier;
    const bool is_known = earlier != before.topics.end() && earlier->first == name;
    const Traffic traffic = traffic_between(is_known ? earlier->second : none, counters, seconds);
    // The empty name has the sum of the deleted topics.
    if (!name.empty() && traffic != Traffic()) by_topic_[name].add(traffic);
  }
}

std::uint64_t TrafficMeter::groups() const {
  std::uint64_t groups = 0;
  for (const ShardTraffic& shard : shards_) groups += shard.groups;
  return groups;
}

}  // namespace millrace::node
