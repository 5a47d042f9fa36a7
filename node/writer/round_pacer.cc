#include "node/writer/round_pacer.h"

#include <algorithm>
#include <utility>

namespace millrace::node {

void RoundPacer::observe(const storage::WriterCounters& counters, std::uint64_t capacity,
                         MonotonicTime now) {
  const auto bytes_per_second = static_cast<double>(capacity);
  const std::uint64_t new_syncs =
      counters.round_syncs - std::exchange(syncs_, counters.round_syncs);
  append_rate_.observe(static_cast<double>(counters.bytes_written), now);
  is_scarce_ = capacity > 0 && append_rate_.per_second() > bytes_per_second * kScarceAboveShare;
  if (!is_scarce_ || new_syncs == 0) return;
  const std::chrono::duration<double> pause(static_cast<double>(new_syncs) * kBytesPerSync /
                                            bytes_per_second);
  next_round_at_ = now + (pause < kPauseMax ? std::chrono::round<Duration>(pause) : kPauseMax);
}

Duration RoundPacer::pause(MonotonicTime now) const {
  return std::max(next_round_at_ - now, Duration(0));
}

}  // namespace millrace::node
