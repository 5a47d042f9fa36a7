#include "node/traffic/zone_traffic_meter.h"

#include <utility>

namespace millrace::node {

void ZoneTrafficMeter::maybe_begin_interval(MonotonicTime now) {
  if (now < current_end_) return;
  previous_ = std::exchange(current_, {});
  current_end_ += kInterval;
  if (now < current_end_) return;
  previous_ = {};
  current_end_ = now + kInterval;
}

void ZoneTrafficMeter::add(const ZoneTrafficTables& bytes, MonotonicTime now) {
  const MutexLock lock(mutex_);
  maybe_begin_interval(now);
  for (const auto& [name, traffic] : bytes.topics) current_.topics[name].add(traffic);
  for (const auto& [name, traffic] : bytes.clients) current_.add_client(name, traffic);
}

void ZoneTrafficMeter::add(const std::string& topic, const ZoneTraffic& bytes, MonotonicTime now) {
  const MutexLock lock(mutex_);
  maybe_begin_interval(now);
  current_.topics[topic].add(bytes);
}

ZoneTrafficTables ZoneTrafficMeter::rates(MonotonicTime now) const {
  const MutexLock lock(mutex_);
  ZoneTrafficTables rates;
  if (now >= current_end_ + kInterval) return rates;
  const bool has_previous = now < current_end_;
  const std::chrono::duration<double> time =
      now - current_end_ + (has_previous ? 2 : 1) * kInterval;
  if (has_previous) rates.add(previous_, 1 / time.count());
  rates.add(current_, 1 / time.count());
  return rates;
}

}  // namespace millrace::node
