#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"

namespace millrace::controller {

/// Two proven deaths in different racks closer than this: the second is fenced only
/// after a silence of kDeadSession.
inline constexpr Duration kFastFenceInterval = std::chrono::seconds(10);
inline constexpr Duration kDeadSession = std::chrono::seconds(3);
/// Between two batches of leaderships that a leaving broker hands over: other commands come
/// between.
inline constexpr Duration kHandOverPause = std::chrono::milliseconds(20);

/// Who was heard of when, as the active controller remembers it. A value without a clock, in no
/// log: a new active controller begins anew and grants everybody a full session.
///
/// Owner: the controller, on the metadata loop.
/// Invariants:
///  1. A broker expires a full session after the last sign of life or grant; sooner only
///     after shorten_session().
///  2. A stall of this process is no silence of others: when run() was not called for half a
///  session
///     every session begins anew.
///  3. Only a sign of life is proof that an incarnation runs; a grant is not, and neither is a sign
///     of one that has ended since.
class Liveness {
 public:
  explicit Liveness(Duration session) : session_(session) {}

  /// Sessions that a new active controller grants, to brokers that it has not heard of yet.
  void grant(NodeId id, MonotonicTime now) { sessions_[id] = {now}; }
  /// A sign of life; `leaving` while the broker would stop.
  void hear(NodeId id, MonotonicTime now, bool leaving = false) {
    sessions_[id] = {now, true, leaving};
  }
  /// After hear(): how long the broker's syncs take, 0 when it does not know.
  void note_sync_time(NodeId id, std::chrono::microseconds time, bool is_disk_slow) {
    sessions_.at(id).sync_time = time;
    sessions_.at(id).is_disk_slow = is_disk_slow;
  }
  /// After hear(): see BrokerHeartbeat::unreachable.
  void note_unreachable(NodeId id, std::vector<NodeId> nodes) {
    sessions_.at(id).unreachable = std::move(nodes);
  }
  /// The broker expires kDeadSession after its last sign of life, unless another one comes.
  void shorten_session(NodeId id);
  /// Its process has ended, or is about to with leave. Its session goes on until its time is over:
  /// should the change that fences it be refused, the session's end fences it after all.
  void end(NodeId id);
  void forget(NodeId id) { sessions_.erase(id); }

  /// Time passes. To be called with every event, and at least four times a session.
  void run(MonotonicTime now);
  /// Whose session is over is fenced now: next_run() counts from here.
  void on_tick(MonotonicTime now) { last_tick_ = now; }

  /// Whether a sign of life came within a session, and no sign of an end since.
  [[nodiscard]] bool is_running(NodeId id, MonotonicTime now) const;
  /// Whether its session is over. A broker without one has never begun one.
  [[nodiscard]] bool is_expired(NodeId id, MonotonicTime now) const;
  /// Whether both brokers were heard of within half a session, and neither reports the other as
  /// unreachable.
  [[nodiscard]] bool are_connected(NodeId a, NodeId b, MonotonicTime now) const;
  /// Whether the broker's lease has ended, because it has been silent for kDeadSession.
  [[nodiscard]] bool is_silent(NodeId id, MonotonicTime now) const;
  [[nodiscard]] bool is_leaving(NodeId id) const;
  /// As the broker's last heartbeat said.
  [[nodiscard]] bool is_disk_slow(NodeId id) const;
  /// The median sync time of the other brokers that run and know theirs, of two the longer; 0
  /// without any.
  [[nodiscard]] std::chrono::microseconds peer_sync_time(NodeId id, MonotonicTime now) const;
  /// When run() has to be called next; nothing where nobody has a session.
  [[nodiscard]] std::optional<MonotonicTime> next_run() const;

  /// Whether a broker of `rack` (empty: unknown, a rack of its own) may be fenced for a proven
  /// death; if so it counts as done.
  bool take_fast_fence(NodeId id, const std::string& rack, MonotonicTime now);

 private:
  struct Session {
    MonotonicTime since;
    bool heard = false;
    bool leaving = false;
    std::chrono::microseconds sync_time{0};
    bool is_disk_slow = false;
    std::vector<NodeId> unreachable{};
    bool is_shortened = false;
  };
  struct FastFence {
    std::string rack;
    MonotonicTime at;
  };

  Duration session_;
  std::map<NodeId, Session> sessions_;
  std::optional<MonotonicTime> last_run_;
  std::optional<MonotonicTime> last_tick_;
  std::optional<FastFence> fast_fence_;
};

}  // namespace millrace::controller
