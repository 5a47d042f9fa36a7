#include "base/duration_histogram.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace millrace {
namespace {

/// Each power of two of microseconds has this many buckets.
constexpr std::size_t kBucketsPerOctave = 8;

std::size_t bucket_of_us(std::uint64_t us) {
  const auto shift = static_cast<std::size_t>(std::bit_width(us / (2 * kBucketsPerOctave)));
  return shift * kBucketsPerOctave + (us >> shift);
}

double middle_us_of(std::size_t bucket) {
  const std::size_t shift = std::max<std::size_t>(bucket / kBucketsPerOctave, 1) - 1;
  return std::ldexp(static_cast<double>(bucket - shift * kBucketsPerOctave) + 0.5,
                    static_cast<int>(shift));
}

}  // namespace

void DurationHistogram::add(Duration duration, MonotonicTime now) {
  const std::int64_t number = now.time_since_epoch() / kPeriod;
  Period& period = periods_[static_cast<std::size_t>(number % 2)];
  if (period.number != number) period = {number, {}};
  const auto us = std::max<std::int64_t>(0, duration / std::chrono::microseconds(1));
  ++period.counts[std::min(bucket_of_us(static_cast<std::uint64_t>(us)), kBuckets - 1)];
  ++count_;
  sum_ms_ += std::chrono::duration<double, std::milli>(duration).count();
}

void DurationHistogram::merge(const DurationHistogram& other) {
  count_ += other.count_;
  sum_ms_ += other.sum_ms_;
  for (std::size_t i = 0; i < periods_.size(); ++i) {
    const Period& from = other.periods_[i];
    Period& into = periods_[i];
    if (from.number < into.number) continue;
    if (from.number > into.number) into = {from.number, {}};
    for (std::size_t bucket = 0; bucket < kBuckets; ++bucket)
      into.counts[bucket] += from.counts[bucket];
  }
}

std::optional<double> DurationHistogram::quantile_ms(double share, MonotonicTime now) const {
  std::array<double, kBuckets> up_to{};  // durations in a bucket and those below it
  double all = 0;
  const std::int64_t oldest = now.time_since_epoch() / kPeriod - 1;
  for (std::size_t bucket = 0; bucket < kBuckets; ++bucket) {
    for (const Period& period : periods_)
      all += period.number >= oldest ? period.counts[bucket] : 0;
    up_to[bucket] = all;
  }
  if (all == 0) return std::nullopt;
  const auto bucket = std::lower_bound(up_to.begin(), up_to.end(), share * all) - up_to.begin();
  return middle_us_of(static_cast<std::size_t>(bucket)) / 1000;
}

}  // namespace millrace
