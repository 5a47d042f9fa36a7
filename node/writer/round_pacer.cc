#include "node/writer/round_pacer.h"

#include <algorithm>
#include <utility>

namespace millrace::node {

void RoundPacer::observe_appends(std::uint64_t bytes_written, std::uint64_t capacity,
                                 MonotonicTime now) {
  capacity_ = static_cast<double>(capacity);
  append_rate_.observe(static_cast<double>(bytes_written), now);
}

bool RoundPacer::is_bandwidth_scarce() const {
  return capacity_ > 0 && append_rate_.per_second() > capacity_ * kScarceAboveShare;
}

void RoundPacer::on_round_begun(std::uint64_t total_syncs, MonotonicTime now) {
  const std::uint64_t syncs = total_syncs - std::exchange(total_syncs_, total_syncs);
  if (!is_bandwidth_scarce()) return;
  const std::chrono::duration<double> interval(static_cast<double>(syncs) * kBytesPerSync /
                                               capacity_);
  next_round_at_ =
      now + (interval < kIntervalMax ? std::chrono::round<Duration>(interval) : kIntervalMax);
}

double RoundPacer::operations_share(std::uint64_t syncs, Duration time) const {
  if (capacity_ == 0) return 0;
  return static_cast<double>(syncs) * kBytesPerSync / capacity_ /
         std::chrono::duration<double>(time).count();
}

Duration RoundPacer::time_until_next_round(MonotonicTime now) const {
  return std::max(next_round_at_ - now, Duration(0));
}

}  // namespace millrace::node
