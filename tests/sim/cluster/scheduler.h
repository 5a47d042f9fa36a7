#pragma once

#include <absl/functional/any_invocable.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "broker/ports.h"

namespace millrace::sim {

/// The event queue and clock of a simulated cluster. Events run one at a time; those due at the
/// same time run in the order in which they were scheduled.
class Scheduler {
 public:
  using Task = absl::AnyInvocable<void()>;

  [[nodiscard]] MonotonicTime now() const { return now_; }
  /// The monotonic clock and the wall clock. All brokers share one wall clock, without skew.
  [[nodiscard]] broker::Now clocks() const {
    const auto since = std::chrono::duration_cast<std::chrono::milliseconds>(now_ - kBegin);
    return {now_, kWallBegin + since.count()};
  }

  void at(MonotonicTime when, Task task) {
    events_.push_back({std::max(when, now_), ++posted_, std::move(task)});
    std::push_heap(events_.begin(), events_.end(), is_later);
  }
  void after(Duration delay, Task task) { at(now_ + delay, std::move(task)); }

  /// Requires: an event is pending.
  void run_next() {
    std::pop_heap(events_.begin(), events_.end(), is_later);
    Event event = std::move(events_.back());
    events_.pop_back();
    now_ = event.when;
    hash_ = (hash_ ^ static_cast<std::uint64_t>(now_.time_since_epoch().count()) ^ event.number) *
            0x9e3779b97f4a7c15;
    ++count_;
    event.task();
  }

  [[nodiscard]] std::uint64_t count() const { return count_; }
  /// A hash of the times of all events so far. It is equal for two identical runs.
  [[nodiscard]] std::uint64_t hash() const { return hash_; }

  static constexpr MonotonicTime kBegin{std::chrono::seconds(1'000)};
  static constexpr TimestampMs kWallBegin{1'700'000'000'000};

 private:
  struct Event {
    MonotonicTime when;
    std::uint64_t number;
    Task task;
  };
  static bool is_later(const Event& a, const Event& b) {
    return std::pair(a.when, a.number) > std::pair(b.when, b.number);
  }

  MonotonicTime now_ = kBegin;
  std::vector<Event> events_;  // a heap
  std::uint64_t posted_ = 0;
  std::uint64_t count_ = 0;
  std::uint64_t hash_ = 0;
};

/// Computes the arrival times of messages from one sender to one receiver: delayed, but in order.
class InOrder {
 public:
  MonotonicTime arrival(MonotonicTime now, Duration delay) {
    return last_ = std::max(last_, now + delay);
  }

 private:
  MonotonicTime last_;
};

}  // namespace millrace::sim
