#pragma once

#include <absl/functional/any_invocable.h>

#include <cstddef>
#include <list>

#include "base/clock.h"
#include "node/kafka_listener/time_budget.h"

namespace millrace::node {

/// Bounds the cost of connections that have not finished their TLS handshake: CPU time by a
/// TimeBudget, memory by the number of concurrent handshakes, everything else by a timeout. A new
/// client never waits behind stalled ones: at the limit the oldest handshake is aborted.
///
/// Only the first step of a handshake waits, for time and for Hooks::try_admit, and the newest
/// client comes first. So a client that is admitted authenticates before its own timeout, however
/// many others wait.
///
/// Owner: one loop of the listener; lives on that loop. Pure. Invariants:
/// 1. At most kConcurrentMax handshakes are in progress.
/// 2. A connection is in one list, the oldest in front, until it leaves.
class HandshakeLimiter {
 public:
  /// A handshake takes some 50 KB.
  static constexpr std::size_t kConcurrentMax = 2000;
  static constexpr Duration kTimeout = std::chrono::seconds(10);
  /// Handshakes get one of so many parts of the loop's time.
  static constexpr int kTimeParts = 2;
  /// Queued connections that one resume() ends. The clients of a storm time out together.
  static constexpr int kEndedPerResumeMax = 8;

  /// A connection in its handshake.
  class Stream {
   public:
    virtual ~Stream() = default;
    /// The handshake has timed out or is evicted to make room. The stream must call leave().
    virtual void on_timeout() = 0;
    /// The queued handshake begins now. Returns false if the client has gone meanwhile.
    virtual bool on_admitted() = 0;
  };
  enum class Stage { kSilent, kQueued, kInProgress };
  struct Entry {
    Stream* stream;
    MonotonicTime since;
    Stage stage = Stage::kSilent;
  };
  using Place = std::list<Entry>::iterator;

  struct Hooks {
    /// resume() is due soon, and again while has_queued().
    absl::AnyInvocable<void()> on_queued;
    /// See RequestHandler::try_admit_handshake.
    absl::AnyInvocable<bool()> try_admit;
  };

  explicit HandshakeLimiter(const Clock& clock, Hooks hooks = {[] {}, [] { return true; }})
      : clock_(clock), hooks_(std::move(hooks)) {}

  /// A client has connected. `stream` stays alive until it leaves.
  Place enter(Stream& stream);
  /// The client has sent its first bytes. Returns false if its handshake is queued instead.
  bool try_begin(Place place);
  /// Runs one step of a handshake, and counts its time.
  template <class Step>
  auto timed(Step step) {
    const MonotonicTime began = clock_.now();
    auto result = step();
    budget_.charge(began, clock_.now());
    return result;
  }
  /// The handshake has finished, or the connection has closed.
  void leave(Place place);
  /// Begins queued handshakes while there is time, and aborts some that have timed out.
  void resume();
  /// Aborts the other handshakes that have timed out; called about once a second.
  void sweep();

  [[nodiscard]] bool has_queued() const { return !queued_.empty(); }
  [[nodiscard]] std::size_t count() const {
    return silent_.size() + queued_.size() + in_progress_.size();
  }

 private:
  std::list<Entry>& list_of(Stage stage);
  void move_to(Stage stage, Place place);
  bool try_admit() { return budget_.has_time(clock_.now()) && hooks_.try_admit(); }
  void begin(Place place);

  const Clock& clock_;
  Hooks hooks_;
  TimeBudget budget_{kTimeParts};
  std::list<Entry> silent_;  // clients that have sent nothing yet
  std::list<Entry> queued_;
  std::list<Entry> in_progress_;
};

}  // namespace millrace::node
