#include "broker/partition/shard_scrubber.h"

#include <algorithm>
#include <tuple>
#include <vector>

namespace millrace::broker {

namespace {

using Seconds = std::chrono::duration<double>;

/// A check visits every replica, so it runs a hundred times in a scrub interval, within these
/// bounds.
constexpr std::chrono::seconds kDueCheckIntervalMin{1};
constexpr std::chrono::seconds kDueCheckIntervalMax{60};
/// The number of replicas that one check queues.
constexpr std::size_t kDueReplicasMax = 100;
/// The delay after a start, or a tenth of the interval if that is less. Replicas catch up first.
constexpr std::chrono::minutes kScrubStartDelay{1};
/// The minimum rate, unless the budget is lower, so that small logs are not spread over days.
constexpr double kScrubPaceMin = 128 << 10;
/// The minimum cost of a step, and the cost of a failed step, in bytes.
constexpr double kScrubStepCostMin = 4 << 10;
constexpr double kFailedScrubStepCost = storage::kScrubStepBytes;
/// Unused credit is kept for so long.
constexpr Seconds kScrubBurst{0.1};

}  // namespace

ScrubLimits ScrubLimits::from(const Settings& settings, std::size_t shard_count) {
  return {std::chrono::milliseconds(settings.get_long("millrace.scrub.interval.ms")),
          static_cast<double>(settings.get_long("millrace.scrub.bytes.per.second")) /
              static_cast<double>(shard_count)};
}

bool ShardScrubber::is_due(Partition& partition, Now now) const {
  if (!partition.repair().can_be_scrubbed()) return false;
  if (partition.repair().is_scrub_urgent()) return true;
  const Duration delay = std::min<Duration>(kScrubStartDelay, limits_.interval / 10);
  if (limits_.interval == Duration(0) || now.mono < *started_at_ + delay) return false;
  const storage::ScrubProgress& progress = partition.replica().log->scrub_progress();
  if (progress.begun != kNoTimestamp || progress.completed == kNoTimestamp) return true;
  // A time in the future is from a clock that was wrong.
  const std::int64_t half_ms = limits_.interval / 2 / std::chrono::milliseconds(1);
  return std::abs(now.wall - progress.completed) >= half_ms;
}

void ShardScrubber::queue_due_replicas(const Partitions& partitions, Now now) {
  checked_at_ = now.mono;
  std::vector<std::tuple<bool, TimestampMs, TopicPartitionId>> due;
  double bytes = 0;
  bool is_urgent = false;
  for (const auto& [id, partition] : partitions) {
    if (const auto& log = partition->replica().log)
      bytes += static_cast<double>(log->segments().bytes());
    if (!is_due(*partition, now)) continue;
    is_urgent = is_urgent || partition->repair().is_scrub_urgent();
    due.emplace_back(!partition->repair().is_scrub_urgent(),
                     partition->replica().log->scrub_progress().completed, id);
  }
  const auto end = due.begin() + static_cast<std::ptrdiff_t>(std::min(due.size(), kDueReplicasMax));
  std::partial_sort(due.begin(), end, due.end());
  wants_check_ = is_urgent;
  has_more_due_ = end != due.end();
  due_.clear();
  for (auto each = due.begin(); each != end; ++each)
    due_.push_back(std::get<TopicPartitionId>(*each));
  pace_ = limits_.bytes_per_second;
  if (!is_urgent && limits_.interval > Duration(0))
    pace_ = std::min(pace_, std::max(kScrubPaceMin, 2 * bytes / Seconds(limits_.interval).count()));
}

std::optional<storage::ScrubPlan> ShardScrubber::next_step(const Partitions& partitions, Now now) {
  if (!started_at_) started_at_ = credited_at_ = now.mono;
  Duration pause = limits_.interval == Duration(0)
                       ? kDueCheckIntervalMax
                       : std::clamp<Duration>(limits_.interval / 100, kDueCheckIntervalMin,
                                              kDueCheckIntervalMax);
  if (wants_check_ || (has_more_due_ && due_.empty())) pause = kDueCheckIntervalMin;
  if (now.mono >= checked_at_ + pause) queue_due_replicas(partitions, now);
  const Seconds passed = now.mono - std::exchange(credited_at_, now.mono);
  credit_ = std::min(credit_ + pace_ * passed.count(), pace_ * kScrubBurst.count());
  if (is_step_in_flight_ || credit_ < 0) return std::nullopt;
  for (; !due_.empty(); due_.pop_front()) {
    const auto found = partitions.find(due_.front());
    if (found == partitions.end() || !is_due(*found->second, now)) continue;
    auto plan = found->second->repair().plan_scrub();
    found->second->replica().flush_writes();
    is_step_in_flight_ = plan.has_value();
    if (plan) return plan;
  }
  return std::nullopt;
}

void ShardScrubber::on_step(const Result<storage::ScrubStep>& step) {
  is_step_in_flight_ = false;
  credit_ -=
      step ? std::max(kScrubStepCostMin, static_cast<double>(step->bytes)) : kFailedScrubStepCost;
  if (step) bytes_read_ += step->bytes;
}

}  // namespace millrace::broker
