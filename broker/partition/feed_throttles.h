#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>

#include "base/token_bucket.h"
#include "broker/partition/throttle_planner.h"

namespace millrace::broker {

/// Keeps one shard's catch-up replication to the rates of a ThrottlePlan. The partitions of a group
/// take turns. Owned by the ReplicaFeed.
class FeedThrottles {
 public:
  /// The rate of one ThrottleGroup, and the partitions that wait for it.
  class Throttle {
   public:
    explicit Throttle(double bytes_per_second);

    /// The size of one message, unless a single batch is larger.
    [[nodiscard]] std::size_t message_bytes() const;
    /// Returns whether the partition may send now. If it may not, it is queued for resume().
    [[nodiscard]] bool admit(const TopicPartitionId& id, MonotonicTime now);
    /// A negative number is a refund.
    void charge(double bytes, MonotonicTime now) { bucket_.spend(bytes, now); }

   private:
    friend class FeedThrottles;

    TokenBucket bucket_;
    std::deque<TopicPartitionId> queue_;
    std::set<TopicPartitionId> queued_;
  };
  using Resume = std::function<void(const TopicPartitionId&, NodeId follower)>;

  /// Calls `resume` for each queued partition that has left its group.
  void set_plan(ThrottlePlan plan, MonotonicTime now, const Resume& resume);
  /// Returns null if the replica is not throttled. The result is valid until the next set_plan().
  [[nodiscard]] Throttle* find(const TopicPartitionId& id, NodeId follower);
  /// Calls `resume` for queued partitions, for as long as their rate allows.
  void resume(MonotonicTime now, const Resume& resume);

 private:
  ThrottlePlan plan_;
  std::map<ThrottleGroup, Throttle> throttles_;
};

}  // namespace millrace::broker
