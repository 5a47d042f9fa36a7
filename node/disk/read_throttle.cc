#include "node/disk/read_throttle.h"

#include <algorithm>

namespace millrace::node {

void ReadThrottle::set_capacity(std::uint64_t bytes_per_second) {
  const MutexLock lock(mutex_);
  const auto capacity = static_cast<double>(bytes_per_second);
  if (capacity == capacity_) return;
  capacity_ = capacity;
  read_rate_ = ByteRate(1);  // forgets the delays that were computed from the old capacity
}

Duration ReadThrottle::on_read(std::uint64_t bytes, bool may_delay, MonotonicTime now) {
  const MutexLock lock(mutex_);
  if (capacity_ == 0) return Duration(0);
  // Another thread may have taken the lock first with a later time.
  now = last_read_at_ = std::max(last_read_at_, now);
  write_rate_.observe(static_cast<double>(written_bytes_()), now);
  const double written = write_rate_.per_second();
  if (written < kIdleWriteRate) return Duration(0);
  read_rate_.set(std::max(capacity_ * kUsableShare - written, capacity_ * kReadShareMin));
  // A read waits for the earlier ones only, so a single read is never delayed.
  const Duration backlog = read_rate_.spend(0, now);
  if (backlog < kDelayMax) static_cast<void>(read_rate_.spend(bytes, now));
  const Duration delay = may_delay ? std::min(backlog, kDelayMax) : Duration(0);
  total_delay_ += delay;
  return delay;
}

Duration ReadThrottle::total_delay() const {
  const MutexLock lock(mutex_);
  return total_delay_;
}

}  // namespace millrace::node
