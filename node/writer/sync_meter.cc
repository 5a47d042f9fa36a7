#include "node/writer/sync_meter.h"

#include <algorithm>
#include <utility>

namespace millrace::node {

void SyncMeter::begin_round(std::uint64_t bytes_written, MonotonicTime now) {
  due_at_ = now + allowance_for(bytes_written - std::exchange(bytes_written_, bytes_written));
}

void SyncMeter::end_round(MonotonicTime now) {
  last_ = {now - due_at_.value_or(now), last_[0], last_[1]};
  due_at_.reset();
  ended_at_ = now;
}

std::chrono::microseconds SyncMeter::sync_time(MonotonicTime now) const {
  using std::chrono::microseconds;
  Duration time = due_at_ ? now - *due_at_ : Duration(0);
  if (time < kStall) {
    if (!ended_at_ || now - *ended_at_ > kAgeMax) return microseconds(0);
    // The running round replaces the oldest one as soon as it is slower.
    time = std::min({last_[0], last_[1], std::max(last_[2], time)});
  }
  return std::max(std::chrono::duration_cast<microseconds>(time), microseconds(1));
}

Duration SyncMeter::slowest_time(MonotonicTime now) const {
  const bool are_recent = ended_at_ && now - *ended_at_ <= kAgeMax;
  return std::max({due_at_ ? now - *due_at_ : Duration(0),
                   are_recent ? std::ranges::max(last_) : Duration(0), Duration(0)});
}

}  // namespace millrace::node
