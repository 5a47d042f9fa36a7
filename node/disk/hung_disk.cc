#include "node/disk/hung_disk.h"

#include <fmt/format.h>

namespace millrace::node {

bool HungDisk::observe(const std::optional<PendingDiskOperation>& oldest, MonotonicTime now) {
  using std::chrono::microseconds;
  if (!oldest || oldest->age < kOverdueAge) {
    overdue_age_ = microseconds(0);
    overdue_since_.reset();
    if (!is_hung() || now < recovered_at_) return false;
    reason_.clear();
    return true;
  }
  overdue_age_ = std::chrono::duration_cast<microseconds>(oldest->age);
  overdue_since_ = overdue_since_.value_or(now);
  recovered_at_ = now + kRecoveryTime;
  if (is_hung() || now - *overdue_since_ < kConfirmTime) return false;
  reason_ = fmt::format("a disk operation ({}) has not returned for {} s or more", oldest->name,
                        controller::kHungDiskTime / std::chrono::seconds(1));
  return true;
}

}  // namespace millrace::node
