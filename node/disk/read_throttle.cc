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

void ReadThrottle::update_write_rate(MonotonicTime now) {
  if (sample_ && now - sample_->time < kWriteRatePeriod) return;
  const Sample next{now, written_bytes_()};
  if (sample_) {
    write_rate_ = static_cast<double>(next.written_bytes - sample_->written_bytes) /
                  std::chrono::duration<double>(now - sample_->time).count();
  }
  sample_ = next;
}

Duration ReadThrottle::on_read(std::uint64_t bytes, bool may_delay, MonotonicTime now) {
  const MutexLock lock(mutex_);
  if (capacity_ == 0) return Duration(0);
  update_write_rate(now);
  if (write_rate_ == 0) return Duration(0);
  read_rate_.set(std::max(capacity_ * kUsableShare - write_rate_, capacity_ * kReadShareMin));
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
