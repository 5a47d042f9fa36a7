#include "node/loops/starvation_meter.h"

#include <algorithm>
#include <utility>

namespace millrace::node {

void StarvationMeter::on_tick(MonotonicTime now, Duration cpu_time) {
  const MutexLock lock(mutex_);
  const Duration gap = now - std::exchange(last_tick_, now).value_or(now);
  const Duration used = cpu_time - std::exchange(cpu_time_, cpu_time);
  const bool counts = gap >= kGapMin && used * kGapPerCpuTime <= gap;
  last_two_ = {counts ? gap : Duration(0), last_two_[0]};
  if (counts) window_.push_back({now, gap});
  while (!window_.empty() && now - window_.front().end >= kWindow) window_.pop_front();
}

CpuDelay StarvationMeter::delay(MonotonicTime now) const {
  const MutexLock lock(mutex_);
  const bool has_recovered = window_.empty() || *last_tick_ - window_.back().end >= kRecoveryTime;
  const Duration starved =
      std::max(delay_in_a_row(now), has_recovered ? Duration(0) : delay_in_window(kLostTimeMin));
  return {starved, std::max(starved, delay_in_window(kLostTimeMin / 3))};
}

Duration StarvationMeter::delay_in_a_row(MonotonicTime now) const {
  const Duration running = now - last_tick_.value_or(now);
  const Duration delay = std::min(last_two_[0], std::max(last_two_[1], running));
  return delay < kLongGap ? Duration(0) : delay;
}

Duration StarvationMeter::delay_in_window(Duration lost_time_min) const {
  Duration sum(0);
  Duration longest(0);
  for (const Gap& gap : window_) {
    sum += gap.length;
    longest = std::max(longest, gap.length);
  }
  return sum - longest < lost_time_min ? Duration(0) : (sum - longest) / (std::ssize(window_) - 1);
}

}  // namespace millrace::node
