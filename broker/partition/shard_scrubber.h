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
  Duration interval{0};         // millrace.scrub.interval.ms; 0: only at a follower's request
  double bytes_per_second = 0;  // this shard's part of millrace.scrub.bytes.per.second

  static ScrubLimits from(const Settings& settings, std::size_t shard_count);
};

/// Decides which replica of a shard is scrubbed, and how fast. At most one step is in flight. Owned
/// by ShardReads.
///
/// A replica is due half an interval after its last pass began. The rate is chosen so that all
/// replicas can be read in the other half.
class ShardScrubber {
 public:
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  void set_limits(const ScrubLimits& limits) {
    limits_ = limits;
    check_soon();
  }
  /// Called when a replica may have become due ahead of its time.
  void check_soon() { wants_check_ = true; }

  /// Returns the step to begin now, if any. To be called on every tick and after on_step().
  std::optional<storage::ScrubPlan> next_step(const Partitions& partitions, Now now);
  void on_step(const Result<storage::ScrubStep>& step);

  /// Returns the bytes scrubbed since the node started.
  [[nodiscard]] std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  void queue_due_replicas(const Partitions& partitions, Now now);
  [[nodiscard]] bool is_due(Partition& partition, Now now) const;

  ScrubLimits limits_;
  std::optional<MonotonicTime> started_at_;
  MonotonicTime checked_at_;
  bool wants_check_ = true;
  bool has_more_due_ = false;         // than the last check has queued
  std::deque<TopicPartitionId> due_;  // in order
  double pace_ = 0;                   // bytes a second
  double credit_ = 0;                 // the bytes that the rate limit allows now; may be negative
  MonotonicTime credited_at_;
  bool is_step_in_flight_ = false;
  std::uint64_t bytes_read_ = 0;
};

}  // namespace millrace::broker
