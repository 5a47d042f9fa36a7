#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "base/clock.h"

namespace millrace::node {

/// Decides whether this node's disk counts as slow: docs/decisions/0025-a-slow-disk-steps-aside.md.
/// A value without a clock, on the metadata loop.
class SlowDisk {
 public:
  /// A disk is slow if its syncs take this many times as long as those of the other nodes, ...
  static constexpr int kRatio = 5;
  /// ... for this long.
  static constexpr Duration kConfirmTime = std::chrono::seconds(1);
  /// How long a demoted disk must be fast before the node rejoins. The pause doubles each time, ...
  static constexpr Duration kPauseMin = std::chrono::seconds(10);
  static constexpr Duration kPauseMax = std::chrono::minutes(10);
  /// ... and is reset when the node has been back for this long.
  static constexpr Duration kPauseResetAfter = std::chrono::minutes(30);

  /// Syncs shorter than `threshold` are never slow; 0 turns the detection off.
  SlowDisk(Duration threshold, Duration heartbeat_interval)
      : threshold_(threshold), heartbeat_interval_(heartbeat_interval) {}

  /// Takes the other nodes' sync time from the response to the heartbeat that was sent at
  /// `asked_at`. 0 means unknown.
  void on_peer_time(std::chrono::microseconds peers, MonotonicTime asked_at);

  /// To be called with every tick; an `own` time of 0 means unknown. Returns whether is_slow() has
  /// changed. With `is_cpu_delay`, `own` is the time that the node's loops wait for the CPU.
  bool observe(std::chrono::microseconds own, MonotonicTime now, bool is_cpu_delay = false);

  /// Whether the last time was slow, even if that is not confirmed yet.
  [[nodiscard]] bool looks_slow() const { return looks_slow_since_.has_value(); }
  /// Whether the node is demoted for its CPU, not for its disk.
  [[nodiscard]] bool is_cpu_starved() const { return is_slow() && is_cpu_cause_; }
  [[nodiscard]] bool is_slow() const { return !reason_.empty(); }
  /// A text for the operator; empty while the disk is not slow.
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  Duration threshold_;
  Duration heartbeat_interval_;
  std::chrono::microseconds peers_{0};
  MonotonicTime peers_as_of_;  // `peers_` was measured no earlier than this
  std::optional<MonotonicTime> looks_slow_since_;
  std::string reason_;
  bool is_cpu_cause_ = false;
  Backoff pause_{kPauseMin, kPauseMax};
  MonotonicTime back_at_;
};

}  // namespace millrace::node
