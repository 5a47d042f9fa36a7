#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <vector>

#include "base/clock.h"
#include "broker/ports.h"

namespace millrace::broker {

/// Finds the connections on which librdkafka has given up its lookup of a group's coordinator. The
/// client repeats such a lookup only when one of its connections opens or closes
/// (docs/decisions/0062-a-coordinator-moves.md). Owned by the HandlerContext.
class AbandonedLookups {
 public:
  /// How many times librdkafka sends one FindCoordinator request.
  static constexpr int kAttempts = 3;
  /// Longer than the interval between the lookups of a consumer, which never gives up.
  static constexpr Duration kSilence = std::chrono::seconds(2);

  void on_refused(ConnectionId connection, MonotonicTime now) {
    Refusals& refusals = refusals_[connection];
    refusals = {std::min(refusals.count + 1, kAttempts), now};
    if (refusals.count == kAttempts) suspects_.insert(connection);
  }
  /// Called when a lookup has succeeded, or the connection is a consumer's or has closed.
  void forget(ConnectionId connection) {
    if (refusals_.erase(connection) > 0) suspects_.erase(connection);
  }
  [[nodiscard]] bool has_suspects() const { return !suspects_.empty(); }
  /// Returns the connections that have had kAttempts refusals, the last one at `time` or earlier.
  [[nodiscard]] std::vector<ConnectionId> find_silent_since(MonotonicTime time) const {
    std::vector<ConnectionId> silent;
    for (const ConnectionId connection : suspects_) {
      if (refusals_.at(connection).last <= time) silent.push_back(connection);
    }
    return silent;
  }

 private:
  struct Refusals {
    int count = 0;
    MonotonicTime last{};
  };

  std::map<ConnectionId, Refusals> refusals_;
  /// The connections with kAttempts refusals.
  std::set<ConnectionId> suspects_;
};

}  // namespace millrace::broker
