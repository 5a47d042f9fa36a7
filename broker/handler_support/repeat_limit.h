#pragma once

#include <map>
#include <utility>

#include "broker/limits.h"

namespace millrace::broker {

/// Counts how often one request names the same thing. A few bytes of request can ask for megabytes
/// of response, so a handler describes nothing more than kRepeatsInRequestMax times, and repeats
/// kRepeatedDescriptionsMax descriptions at most.
template <class Key>
class RepeatLimit {
 public:
  /// False when the key has been named too often; the handler responds with INVALID_REQUEST.
  [[nodiscard]] bool admits(Key key) {
    const int times = ++times_[std::move(key)];
    return times == 1 || (times <= kRepeatsInRequestMax && ++repeated_ <= kRepeatedDescriptionsMax);
  }

 private:
  std::map<Key, int> times_;
  int repeated_ = 0;
};

}  // namespace millrace::broker
