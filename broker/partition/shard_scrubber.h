#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "base/settings/settings.h"
#include "broker/partition/partition.h"

namespace millrace::broker {

struct ScrubLimits {
  Duration interval{0};         // millrace.scrub.interval.ms; 0: only when a follower asks
  double bytes_per_second = 0;  // this shard's part of millrace.scrub.bytes.per.second

  static ScrubLimits from(const Settings& settings, std::size_t shard_count);
};

/// Decides which replica of a shard is scrubbed, and how fast. One step is out at a time. Owned by
/// the PartitionHost.
///
/// A replica is due half an interval after its last pass began, and the pace would read all
/// replicas in the other half.
class ShardScrubber {
 public:
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  void set_limits(const ScrubLimits& limits) { limits_ = limits; }

  /// The step to begin now, if any. To be called with every tick and after on_step().
  std::optional<storage::ScrubPlan> next_step(const Partitions& partitions, Now now);
  void on_step(const Result<storage::ScrubStep>& step);

  /// Since the start.
  [[nodiscard]] std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  void look_for_due(const Partitions& partitions, Now now);
  [[nodiscard]] bool is_due(Partition& partition, Now now) const;

  ScrubLimits limits_;
  std::optional<MonotonicTime> started_at_;
  MonotonicTime next_look_;
  std::deque<TopicPartitionId> due_;  // in order
  double pace_ = 0;                   // bytes a second
  double credit_ = 0;                 // bytes; a step may overdraw it
  MonotonicTime credited_at_;
  bool is_step_out_ = false;
  std::uint64_t bytes_read_ = 0;
};

}  // namespace millrace::broker
