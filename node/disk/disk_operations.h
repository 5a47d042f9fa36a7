#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/clock.h"

namespace millrace::node {

/// A disk operation that has not returned yet.
struct PendingDiskOperation {
  std::string_view name;  // such as "write"; a string literal
  Duration age;           // without the time that the operation was allowed for its size
};

/// The disk operations that the threads of this node are blocked in, so that another thread can
/// notice one that hangs. Registering an operation takes no lock.
///
/// Owner: the assembly. Any thread may use it.
class DiskOperations {
 public:
  /// Operations that are tracked at the same time; one thread has one at most. Further ones run
  /// untracked.
  static constexpr std::size_t kTrackedMax = 512;

  /// Registers one operation for its own lifetime.
  class Scope {
   public:
    /// `name` is a string literal. `allowance` is the time that a healthy disk may need for the
    /// operation because of its size.
    Scope(DiskOperations& operations, const char* name, Duration allowance = Duration(0));
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    std::atomic<std::int64_t>* due_at_ = nullptr;
  };

  explicit DiskOperations(const Clock& clock) : clock_(clock) {}

  /// The operation that is most overdue; nothing if none has used up its allowance.
  [[nodiscard]] std::optional<PendingDiskOperation> oldest() const;

 private:
  static constexpr std::int64_t kFree = INT64_MAX;
  static constexpr std::size_t kCacheLineBytes = 64;

  struct alignas(kCacheLineBytes) Slot {
    std::atomic<std::int64_t> due_at{kFree};  // in ticks of MonotonicTime
    std::atomic<const char*> name{""};
  };

  const Clock& clock_;
  std::array<Slot, kTrackedMax> slots_;
};

}  // namespace millrace::node
