#pragma once

#include <map>
#include <utility>

#include "broker/limits.h"

namespace millrace::broker {

/// Limits how often one request may name the same resource, such as a group, because a few bytes of
/// request could otherwise cause megabytes of response. A handler describes one resource at most
/// kRepeatsInRequestMax times, and allows at most kRepeatedDescriptionsMax repeats in the whole
/// request.
template <class Key>
class RepeatLimit {
 public:
  /// Counts one occurrence of `key`. Returns false if a limit is exceeded; the handler then
  /// responds with INVALID_REQUEST.
  [[nodiscard]] bool admits(Key key) {
    const int times = ++times_[std::move(key)];
    return times == 1 || (times <= kRepeatsInRequestMax && ++repeated_ <= kRepeatedDescriptionsMax);
  }

 private:
  std::map<Key, int> times_;
  int repeated_ = 0;
};

}  // namespace millrace::broker
