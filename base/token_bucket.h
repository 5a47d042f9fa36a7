#pragma once

#include "base/clock.h"

namespace millrace {

/// Limits something to a rate. The caller spends first and waits afterwards, so an amount of any
/// size can pass. An idle period earns credit for at most `burst`, and a new bucket is full. A
/// value type.
class TokenBucket {
 public:
  /// The longest debt that a bucket remembers.
  static constexpr Duration kDebtMax = std::chrono::minutes(5);

  /// Requires: `per_second` is above 0.
  TokenBucket(double per_second, Duration burst, Duration debt_max = kDebtMax)
      : per_second_(per_second), burst_(burst), debt_max_(debt_max) {}

  /// Returns the debt afterwards. A negative amount is a refund.
  Duration spend(double amount, MonotonicTime now);
  /// The time until everything that was spent is paid for; zero if it is.
  [[nodiscard]] Duration debt(MonotonicTime now) const;
  /// The amount that can be spent without debt; negative while there is a debt.
  [[nodiscard]] double available(MonotonicTime now) const;
  [[nodiscard]] bool is_full(MonotonicTime now) const { return paid_until_ <= now - burst_; }

  [[nodiscard]] double per_second() const { return per_second_; }
  /// A debt is paid at the new rate from now on.
  void set_rate(double per_second, MonotonicTime now);

 private:
  double per_second_;
  Duration burst_;
  Duration debt_max_;
  MonotonicTime paid_until_ = MonotonicTime::min();
};

}  // namespace millrace
