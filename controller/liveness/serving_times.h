#pragma once

#include <map>
#include <optional>
#include <set>

#include "base/clock.h"
#include "controller/metadata/image.h"

namespace millrace::controller {

/// A broker leads what it prefers to lead again when it has served for so long: one that comes and
/// goes would take its partitions along each time.
inline constexpr Duration kSteadyAfter = std::chrono::seconds(10);
/// Between two looks for leaderships that go back.
inline constexpr Duration kPreferredElectionInterval = std::chrono::seconds(5);

/// Since when each broker serves, as the active controller has seen it. A value without a clock, in
/// no log: for a new active controller all begin anew.
///
/// Owner: the controller, on the metadata loop.
class ServingTimes {
 public:
  /// To be called with every tick.
  void run(const MetadataImage& image, MonotonicTime now);

  /// Brokers that have served for so long that they may get something.
  struct Steady {
    std::set<NodeId> brokers;
    bool has_new = false;  // one of them was not there at the last look
  };
  /// Nothing while the last look is too recent.
  std::optional<Steady> take_steady(MonotonicTime now);

 private:
  struct Serving {
    BrokerEpoch epoch;
    MonotonicTime since;
    bool was_steady = false;
  };

  std::map<NodeId, Serving> serving_;
  std::optional<MonotonicTime> last_look_;
};

}  // namespace millrace::controller
