#include "node/disk/disk_operations.h"

namespace millrace::node {
namespace {

/// Each thread tries a slot of its own first, so that threads share no cache line.
std::size_t first_slot_of_this_thread() {
  static std::atomic<std::size_t> threads = 0;
  thread_local const std::size_t slot = threads++;
  return slot;
}

}  // namespace

DiskOperations::Scope::Scope(DiskOperations& operations, const char* name, Duration allowance) {
  const std::int64_t due_at = (operations.clock_.now() + allowance).time_since_epoch().count();
  const std::size_t first = first_slot_of_this_thread();
  for (std::size_t i = 0; i < kTrackedMax; ++i) {
    Slot& slot = operations.slots_[(first + i) % kTrackedMax];
    std::int64_t expected = kFree;
    if (!slot.due_at.compare_exchange_strong(expected, due_at, std::memory_order_relaxed)) continue;
    slot.name.store(name, std::memory_order_relaxed);
    due_at_ = &slot.due_at;
    return;
  }
}

DiskOperations::Scope::~Scope() {
  if (due_at_ != nullptr) due_at_->store(kFree, std::memory_order_relaxed);
}

std::optional<PendingDiskOperation> DiskOperations::oldest() const {
  const std::int64_t now = clock_.now().time_since_epoch().count();
  std::optional<PendingDiskOperation> oldest;
  for (const Slot& slot : slots_) {
    const std::int64_t due_at = slot.due_at.load(std::memory_order_relaxed);
    if (due_at > now || (oldest && Duration(now - due_at) <= oldest->age)) continue;
    oldest = {slot.name.load(std::memory_order_relaxed), Duration(now - due_at)};
  }
  return oldest;
}

}  // namespace millrace::node
