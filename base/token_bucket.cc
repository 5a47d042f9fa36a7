#include "base/token_bucket.h"

#include <algorithm>

namespace millrace {

using FractionalSeconds = std::chrono::duration<double>;

Duration TokenBucket::spend(double amount, MonotonicTime now) {
  // Computed in floating point, because the cost may be more than a Duration can hold.
  const FractionalSeconds balance = std::max(paid_until_, now - burst_) - now;
  const FractionalSeconds after = std::clamp<FractionalSeconds>(
      balance + FractionalSeconds(amount / per_second_), -burst_, debt_max_);
  paid_until_ = now + std::chrono::round<Duration>(after);
  return debt(now);
}

Duration TokenBucket::debt(MonotonicTime now) const {
  return std::max(paid_until_, now) - now;
}

double TokenBucket::available(MonotonicTime now) const {
  return FractionalSeconds(now - std::max(paid_until_, now - burst_)).count() * per_second_;
}

void TokenBucket::set_rate(double per_second, MonotonicTime now) {
  const double owed = -available(now);
  per_second_ = per_second;
  if (owed <= 0) return;
  paid_until_ = now;
  spend(owed, now);
}

}  // namespace millrace
