#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/duration_histogram.h"
#include "broker/shard_config.h"
#include "node/console/node_report.h"

namespace millrace::node {

/// The counters of one shard at one moment.
struct ShardTraffic {
  std::map<std::string, broker::TopicCounters> topics;
  DurationHistogram produce_times;
  std::uint64_t groups = 0;
};

/// Computes a node's traffic from the differences between successive readings of its counters. A
/// value type without a clock of its own.
class TrafficMeter {
 public:
  /// `started` is a time at which all counters were 0.
  explicit TrafficMeter(MonotonicTime started) : observed_at_(started) {}

  /// Returns the activity since the previous call, without its start and the disk. Requires: the
  /// same shards each time, and `now` is later than before.
  HistoryPoint observe(std::vector<ShardTraffic> shards, MonotonicTime now);

  // Between the last two observations.
  [[nodiscard]] const Traffic& total() const { return total_; }
  /// Omits idle topics.
  [[nodiscard]] const std::map<std::string, Traffic>& by_topic() const { return by_topic_; }
  /// Over the last one to two minutes, as in the metrics; not set without a Produce request.
  [[nodiscard]] const std::optional<double>& ack_p99_ms() const { return ack_p99_ms_; }
  [[nodiscard]] std::uint64_t groups() const;

 private:
  void add_topics(const ShardTraffic& before, const ShardTraffic& after, double seconds);

  MonotonicTime observed_at_;
  std::vector<ShardTraffic> shards_;
  Traffic total_;
  std::map<std::string, Traffic> by_topic_;
  std::optional<double> ack_p99_ms_;
};

}  // namespace millrace::node
