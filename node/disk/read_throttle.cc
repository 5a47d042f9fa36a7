#include "node/disk/read_throttle.h"

#include <algorithm>

namespace millrace::node {
namespace {

std::uint64_t bytes_written_to_volume(const storage::WriterCounters& counters) {
  return counters.bytes_written + counters.journal_bytes +
         counters.round_syncs * ReadThrottle::kSyncOverheadBytes;
}

}  // namespace

void ReadThrottle::set_capacity(std::uint64_t bytes_per_second) {
  const MutexLock lock(mutex_);
  const auto capacity = static_cast<double>(bytes_per_second);
  if (capacity == capacity_) return;
  capacity_ = capacity;
  read_rate_ = TokenBucket(1, /*burst=*/Duration(0));  // forgets the backlog of reads
}

MonotonicTime ReadThrottle::observe_rates(MonotonicTime now) {
  observed_at_ = std::max(observed_at_, now);
  write_rate_.observe(static_cast<double>(bytes_written_to_volume(writer_counters_())),
                      observed_at_);
  scrub_rate_.observe(static_cast<double>(scrubbed_bytes_), observed_at_);
  return observed_at_;
}

void ReadThrottle::on_tick(MonotonicTime now) {
  const MutexLock lock(mutex_);
  if (capacity_ > 0) observe_rates(now);
}

Duration ReadThrottle::on_read(std::uint64_t bytes, bool may_delay, MonotonicTime now) {
  const MutexLock lock(mutex_);
  if (capacity_ == 0) return Duration(0);
  now = observe_rates(now);
  const double written = write_rate_.per_second();
  if (written < kIdleWriteRate) return Duration(0);
  const double left = capacity_ * kUsableShare - written - scrub_rate_.per_second();
  read_rate_.set_rate(std::max(left, capacity_ * kReadShareMin), now);
  // A read waits for the earlier ones only, so a single read is never delayed.
  const Duration backlog = read_rate_.debt(now);
  if (backlog < kDelayMax) read_rate_.spend(static_cast<double>(bytes), now);
  const Duration delay = may_delay ? std::min(backlog, kDelayMax) : Duration(0);
  total_delay_ += delay;
  return delay;
}

void ReadThrottle::on_scrubbed(std::uint64_t bytes) {
  const MutexLock lock(mutex_);
  scrubbed_bytes_ += bytes;
}

Duration ReadThrottle::total_delay() const {
  const MutexLock lock(mutex_);
  return total_delay_;
}

}  // namespace millrace::node
