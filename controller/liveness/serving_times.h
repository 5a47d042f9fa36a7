#pragma once

#include <map>
#include <optional>
#include <set>

#include "base/clock.h"
#include "controller/metadata/image.h"

namespace millrace::controller {

/// A broker gets its preferred leaderships back once it has been unfenced for this long. Otherwise
/// a flapping broker would move its partitions' leaders each time.
inline constexpr Duration kSteadyAfter = std::chrono::seconds(10);
/// The time between two checks for preferred leader elections.
inline constexpr Duration kPreferredElectionInterval = std::chrono::seconds(5);
/// The time between two batches of preferred leader elections, while more are due.
inline constexpr Duration kPreferredElectionPause = std::chrono::milliseconds(200);

/// Tracks since when each broker has been unfenced, as seen by the active controller. Has no clock
/// and is not persisted: a new active controller starts all times from zero.
///
/// Owner: the controller, on the metadata loop.
class ServingTimes {
 public:
  /// To be called with every tick.
  void run(const MetadataImage& image, MonotonicTime now);

  /// The brokers that have been unfenced for kSteadyAfter, and may get leaderships and replicas.
  struct Steady {
    std::set<NodeId> brokers;
    bool has_new = false;  // one of them was not steady at the last check
  };
  /// Returns nothing if the last check was less than kPreferredElectionInterval ago.
  std::optional<Steady> take_steady(MonotonicTime now);
  /// The check at `now` has left work, so the next one comes after kPreferredElectionPause.
  void repeat_soon(MonotonicTime now) { repeat_at_ = now + kPreferredElectionPause; }
  /// The time of that check, until the next tick has reached it.
  [[nodiscard]] std::optional<MonotonicTime> repeat_at() const { return repeat_at_; }

 private:
  struct Serving {
    BrokerEpoch epoch;
    MonotonicTime since;
    bool was_steady = false;
  };

  std::map<NodeId, Serving> serving_;
  std::optional<MonotonicTime> last_check_;
  std::optional<MonotonicTime> repeat_at_;
};

}  // namespace millrace::controller
