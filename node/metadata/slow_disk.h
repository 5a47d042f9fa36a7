#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/clock.h"

namespace millrace::node {

/// Decides whether this node's disk counts as slow: docs/decisions/0025-a-slow-disk-steps-aside.md.
/// A value without a clock, on the metadata loop.
class SlowDisk {
 public:
  /// Its syncs take so many times as long as those of the others, ...
  static constexpr int kRatio = 5;
  /// ... for so long.
  static constexpr Duration kConfirmTime = std::chrono::seconds(1);
  /// How long it has to be fast to come back: doubles each time, ...
  static constexpr Duration kPauseMin = std::chrono::seconds(10);
  static constexpr Duration kPauseMax = std::chrono::minutes(10);
  /// ... until it was back for so long.
  static constexpr Duration kForgottenAfter = std::chrono::minutes(30);

  /// `threshold`: shorter syncs are never slow; 0: none is.
  SlowDisk(Duration threshold, Duration heartbeat_interval)
      : threshold_(threshold), heartbeat_interval_(heartbeat_interval) {}

  /// The answer to a heartbeat that was sent at `asked_at`; 0: the others do not know.
  void on_peer_time(std::chrono::microseconds peers, MonotonicTime asked_at);

  /// With every tick; a time of 0 is not known. Returns whether is_slow() has changed.
  bool observe(std::chrono::microseconds own, MonotonicTime now);

  [[nodiscard]] bool is_slow() const { return !reason_.empty(); }
  /// For people; empty when it is not slow.
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  Duration threshold_;
  Duration heartbeat_interval_;
  std::chrono::microseconds peers_{0};
  MonotonicTime peers_as_of_;  // they have measured it no earlier
  std::optional<MonotonicTime> looks_slow_since_;
  std::string reason_;
  Duration pause_{0};
  MonotonicTime back_at_;
};

}  // namespace millrace::node
