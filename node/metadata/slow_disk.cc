#include "node/metadata/slow_disk.h"

#include <fmt/format.h>

#include <algorithm>

namespace millrace::node {

void SlowDisk::on_peer_time(std::chrono::microseconds peers, MonotonicTime asked_at) {
  constexpr Duration kTickMargin = std::chrono::milliseconds(100);
  peers_ = peers;
  peers_as_of_ = asked_at - heartbeat_interval_ - kTickMargin;
}

bool SlowDisk::observe(std::chrono::microseconds own, MonotonicTime now, bool is_cpu_delay) {
  const bool looks_slow =
      threshold_ > Duration(0) && own >= threshold_ && peers_.count() > 0 && own >= kRatio * peers_;
  looks_slow_since_ = looks_slow ? std::optional(looks_slow_since_.value_or(now)) : std::nullopt;
  // Peer times from before the slowness began cannot rule out a stall that all disks share.
  const bool is_confirmed =
      looks_slow && now - *looks_slow_since_ >= kConfirmTime && peers_as_of_ >= *looks_slow_since_;
  if (is_slow()) {
    if (is_confirmed) back_at_ = now + pause_.last();
    if (looks_slow || now < back_at_) return false;
    reason_.clear();
    return true;
  }
  if (!is_confirmed) return false;
  if (now - back_at_ >= kPauseResetAfter) pause_.reset();
  back_at_ = now + pause_.next();
  is_cpu_cause_ = is_cpu_delay;
  reason_ = fmt::format(
      "{} at least {} ms, against {} ms on other nodes; the node rejoins when {} has been fast for "
      "{} s",
      is_cpu_delay ? "its event loops waited for the CPU for" : "syncs took",
      std::chrono::ceil<std::chrono::milliseconds>(own).count(),
      std::chrono::ceil<std::chrono::milliseconds>(peers_).count(),
      is_cpu_delay ? "it" : "its disk", pause_.last() / std::chrono::seconds(1));
  return true;
}

}  // namespace millrace::node
