#include "node/metrics/disk_forecast.h"

#include <algorithm>
#include <limits>

namespace millrace::node {

void DiskForecast::add(const broker::PartitionStats& replica) {
  constexpr double kIdleBytesPerSecond = 1;
  const double rate = replica.retention.bytes_per_second;
  const double room = replica.retention.steady_bytes - static_cast<double>(replica.bytes);
  if (rate >= kIdleBytesPerSecond && room > 0) growing_.push_back({room / rate, rate});
}

void DiskForecast::merge(const DiskForecast& other) {
  growing_.insert(growing_.end(), other.growing_.begin(), other.growing_.end());
}

double DiskForecast::seconds_until_full(std::uint64_t free_bytes) const {
  std::vector<Growth> by_end = growing_;
  std::ranges::sort(by_end, {}, &Growth::seconds);
  double rate = 0;
  for (const Growth& each : by_end) rate += each.bytes_per_second;
  auto left = static_cast<double>(free_bytes);
  for (const auto& [seconds, own_rate] : by_end) {
    if (left <= rate * seconds) return left / rate;
    left -= own_rate * seconds;
    rate -= own_rate;
  }
  return std::numeric_limits<double>::infinity();
}

double DiskForecast::growth_within(double seconds) const {
  double bytes = 0;
  for (const Growth& each : growing_)
    bytes += std::min(seconds, each.seconds) * each.bytes_per_second;
  return bytes;
}

}  // namespace millrace::node
