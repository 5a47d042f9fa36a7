#include "broker/partition/feed_throttles.h"

#include <algorithm>

#include "broker/limits.h"

namespace millrace::broker {
namespace {

/// Queued partitions resume at a tick of the shard. This much credit covers a few late ticks.
constexpr Duration kThrottleBurst = std::chrono::milliseconds(250);
constexpr double kThrottledMessagesPerSecond = 10;

}  // namespace

FeedThrottles::Throttle::Throttle(double bytes_per_second)
    : bucket_(bytes_per_second, kThrottleBurst) {}

std::size_t FeedThrottles::Throttle::message_bytes() const {
  return static_cast<std::size_t>(std::clamp(bucket_.per_second() / kThrottledMessagesPerSecond,
                                             1.0, static_cast<double>(kReplicaDataBytes)));
}

bool FeedThrottles::Throttle::admit(const TopicPartitionId& id, MonotonicTime now) {
  if (bucket_.debt(now) == Duration(0)) return true;
  if (queued_.insert(id).second) queue_.push_back(id);
  return false;
}

void FeedThrottles::set_plan(ThrottlePlan plan, MonotonicTime now, const Resume& resume) {
  plan_ = std::move(plan);
  std::vector<std::pair<TopicPartitionId, NodeId>> released;
  for (auto& [group, throttle] : throttles_) {
    std::erase_if(throttle.queue_, [&, &group = group, &throttle = throttle](const auto& id) {
      const auto found = plan_.groups.find({id, group.follower});
      if (found != plan_.groups.end() && found->second == group) return false;
      throttle.queued_.erase(id);
      released.emplace_back(id, group.follower);
      return true;
    });
  }
  std::erase_if(throttles_,
                [&](const auto& each) { return !plan_.bytes_per_second.contains(each.first); });
  for (const auto& [group, rate] : plan_.bytes_per_second)
    throttles_.try_emplace(group, rate).first->second.bucket_.set_rate(rate, now);
  for (const auto& [id, follower] : released) resume(id, follower);
}

FeedThrottles::Throttle* FeedThrottles::find(const TopicPartitionId& id, NodeId follower) {
  const auto found = plan_.groups.find({id, follower});
  return found == plan_.groups.end() ? nullptr : &throttles_.at(found->second);
}

void FeedThrottles::resume(MonotonicTime now, const Resume& resume) {
  for (auto& [group, throttle] : throttles_) {
    while (!throttle.queue_.empty() && throttle.bucket_.debt(now) == Duration(0)) {
      const TopicPartitionId id = throttle.queue_.front();
      throttle.queue_.pop_front();
      throttle.queued_.erase(id);
      resume(id, group.follower);
    }
  }
}

}  // namespace millrace::broker
