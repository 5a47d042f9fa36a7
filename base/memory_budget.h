#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

namespace millrace {

/// Counts the memory that a node holds for one purpose. A user asks try_admit() before it
/// allocates, and holds a MemoryCharge for as long as the memory. Any size is admitted below the
/// limit, so that small users cannot starve a large one; each thread may therefore exceed the limit
/// by one allocation. Any thread.
class MemoryBudget {
 public:
  /// The results of try_admit() so far.
  struct Decisions {
    std::uint64_t admitted = 0;
    std::uint64_t refused = 0;
  };

  explicit MemoryBudget(std::uint64_t limit) : limit_(limit) {}

  [[nodiscard]] std::uint64_t limit() const { return limit_; }
  [[nodiscard]] std::uint64_t used() const { return used_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::uint64_t available() const {
    const std::uint64_t now = used();
    return now < limit_ ? limit_ - now : 0;
  }
  [[nodiscard]] bool try_admit() {
    const bool has_room = available() > 0;
    (has_room ? admitted_ : refused_).fetch_add(1, std::memory_order_relaxed);
    return has_room;
  }
  [[nodiscard]] Decisions decisions() const { return {admitted_.load(), refused_.load()}; }

 private:
  friend class MemoryCharge;

  const std::uint64_t limit_;
  std::atomic<std::uint64_t> used_ = 0;
  std::atomic<std::uint64_t> admitted_ = 0;
  std::atomic<std::uint64_t> refused_ = 0;
};

/// Bytes that count against a budget until this object is destroyed. The budget may be null.
class MemoryCharge {
 public:
  MemoryCharge() = default;
  MemoryCharge(std::shared_ptr<MemoryBudget> budget, std::uint64_t bytes)
      : budget_(std::move(budget)) {
    resize(bytes);
  }
  MemoryCharge(MemoryCharge&& other) noexcept { *this = std::move(other); }
  MemoryCharge& operator=(MemoryCharge&& other) noexcept {
    std::swap(budget_, other.budget_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~MemoryCharge() { resize(0); }

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  void resize(std::uint64_t bytes) {
    if (budget_ && bytes != bytes_)
      budget_->used_.fetch_add(bytes - std::exchange(bytes_, bytes), std::memory_order_relaxed);
  }

 private:
  std::shared_ptr<MemoryBudget> budget_;
  std::uint64_t bytes_ = 0;
};

}  // namespace millrace
