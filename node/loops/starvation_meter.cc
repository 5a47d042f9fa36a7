#include "node/loops/starvation_meter.h"

#include <algorithm>
#include <utility>

namespace millrace::node {

void StarvationMeter::on_tick(MonotonicTime now, Duration cpu_time) {
  const MutexLock lock(mutex_);
  const Duration gap = now - std::exchange(last_tick_, now).value_or(now);
  const Duration used = cpu_time - std::exchange(cpu_time_, cpu_time);
  const bool counts = gap >= kGapMin && used * kGapPerCpuTime <= gap;
  gaps_ = {counts ? gap : Duration(0), gaps_[0]};
}

Duration StarvationMeter::delay(MonotonicTime now) const {
  const MutexLock lock(mutex_);
  const Duration delay = std::min(gaps_[0], std::max(gaps_[1], now - last_tick_.value_or(now)));
  return delay < kGapMin ? Duration(0) : delay;
}

}  // namespace millrace::node
