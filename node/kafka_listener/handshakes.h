#pragma once

#include <cstddef>
#include <list>

#include "base/clock.h"

namespace millrace::node {

/// Bounds what connections cost that do not speak TLS yet, however many there are: memory by the
/// number of handshakes at a time, the rest by a deadline. A new client never waits behind stalled
/// ones: at the limit the oldest handshake ends.
///
/// Owner: one loop of the listener; lives on that loop. Pure. Invariants:
/// 1. At most kAtOnceMax handshakes are under way.
/// 2. A connection is in one list, the oldest in front, until it leaves.
class Handshakes {
 public:
  /// A handshake takes some 50 KB.
  static constexpr std::size_t kAtOnceMax = 2000;
  static constexpr Duration kTime = std::chrono::seconds(10);

  /// A connection in its handshake.
  class Stream {
   public:
    virtual ~Stream() = default;
    /// Its time is over, or its place is needed: it has to leave().
    virtual void on_timeout() = 0;
  };
  struct Entry {
    Stream* stream;
    MonotonicTime since;
    bool has_begun = false;
  };
  using Place = std::list<Entry>::iterator;

  explicit Handshakes(const Clock& clock) : clock_(clock) {}

  /// A client has connected. `stream` stays alive until it leaves.
  Place enter(Stream& stream);
  /// It has sent something, and its handshake begins.
  void begin(Place place);
  /// Its handshake is over, or the connection is.
  void leave(Place place);
  /// Ends what takes too long; called every second or so.
  void sweep();

  [[nodiscard]] std::size_t count() const { return silent_.size() + under_way_.size(); }

 private:
  const Clock& clock_;
  std::list<Entry> silent_;  // nothing has come from them
  std::list<Entry> under_way_;
};

}  // namespace millrace::node
