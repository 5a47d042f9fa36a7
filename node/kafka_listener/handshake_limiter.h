#pragma once

#include <cstddef>
#include <list>

#include "base/clock.h"

namespace millrace::node {

/// Bounds the cost of connections that have not finished their TLS handshake: memory by the number
/// of concurrent handshakes, everything else by a timeout. A new client never waits behind stalled
/// ones: at the limit the oldest handshake is aborted.
///
/// Owner: one loop of the listener; lives on that loop. Pure. Invariants:
/// 1. At most kConcurrentMax handshakes are in progress.
/// 2. A connection is in one list, the oldest in front, until it leaves.
class HandshakeLimiter {
 public:
  /// A handshake takes some 50 KB.
  static constexpr std::size_t kConcurrentMax = 2000;
  static constexpr Duration kTimeout = std::chrono::seconds(10);

  /// A connection in its handshake.
  class Stream {
   public:
    virtual ~Stream() = default;
    /// The handshake has timed out or is evicted to make room. The stream must call leave().
    virtual void on_timeout() = 0;
  };
  struct Entry {
    Stream* stream;
    MonotonicTime since;
    bool has_begun = false;
  };
  using Place = std::list<Entry>::iterator;

  explicit HandshakeLimiter(const Clock& clock) : clock_(clock) {}

  /// A client has connected. `stream` stays alive until it leaves.
  Place enter(Stream& stream);
  /// The client has sent its first bytes, and its handshake begins.
  void begin(Place place);
  /// The handshake has finished, or the connection has closed.
  void leave(Place place);
  /// Aborts the handshakes that have timed out; called about once a second.
  void sweep();

  [[nodiscard]] std::size_t count() const { return silent_.size() + in_progress_.size(); }

 private:
  const Clock& clock_;
  std::list<Entry> silent_;  // clients that have sent nothing yet
  std::list<Entry> in_progress_;
};

}  // namespace millrace::node
