#include "controller/liveness/liveness.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace millrace::controller {

void Liveness::run(MonotonicTime now) {
  if (last_run_ && now - *last_run_ > session_ / 2) {
    for (auto& [id, session] : sessions_) session = {now};
  }
  last_run_ = std::max(last_run_.value_or(now), now);
  if (!last_tick_) last_tick_ = now;
}

void Liveness::end(NodeId id) {
  if (const auto found = sessions_.find(id); found != sessions_.end()) found->second.heard = false;
}

bool Liveness::is_running(NodeId id, MonotonicTime now) const {
  const auto found = sessions_.find(id);
  return found != sessions_.end() && found->second.heard && !is_expired(id, now);
}

bool Liveness::is_expired(NodeId id, MonotonicTime now) const {
  const auto found = sessions_.find(id);
  return found != sessions_.end() && now - found->second.since >= session_;
}

void Liveness::shorten_session(NodeId id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end() || std::exchange(found->second.is_shortened, true)) return;
  found->second.since -= session_ - std::min(session_, kDeadSession);
}

bool Liveness::are_connected(NodeId a, NodeId b, MonotonicTime now) const {
  const auto reaches = [&](NodeId from, NodeId to) {
    return is_running(from, now + session_ / 2) &&
           std::ranges::count(sessions_.at(from).unreachable, to) == 0;
  };
  return reaches(a, b) && reaches(b, a);
}

bool Liveness::is_silent(NodeId id, MonotonicTime now) const {
  const auto found = sessions_.find(id);
  return found == sessions_.end() || now - found->second.since >= kDeadSession;
}

bool Liveness::is_leaving(NodeId id) const {
  const auto found = sessions_.find(id);
  return found != sessions_.end() && found->second.leaving;
}

bool Liveness::is_disk_slow(NodeId id) const {
  const auto found = sessions_.find(id);
  return found != sessions_.end() && found->second.is_disk_slow;
}

std::chrono::microseconds Liveness::peer_sync_time(NodeId id, MonotonicTime now) const {
  std::vector<std::chrono::microseconds> times;
  for (const auto& [other, session] : sessions_) {
    if (other != id && session.sync_time.count() > 0 && is_running(other, now))
      times.push_back(session.sync_time);
  }
  std::ranges::sort(times);
  return times.empty() ? std::chrono::microseconds(0) : times[times.size() / 2];
}

std::optional<MonotonicTime> Liveness::next_run() const {
  if (sessions_.empty() || !last_tick_) return std::nullopt;
  // Not from the last event: a busy controller would put the tick off for ever.
  const auto last = *last_tick_;
  auto next = last + session_ / 4;
  for (const auto& [id, session] : sessions_) {
    if (session.leaving) next = std::min(next, last + kHandOverPause);
    // One that is over and still here waits for nothing: it is fenced already.
    if (session.since + session_ > last) next = std::min(next, session.since + session_);
  }
  return next;
}

bool Liveness::take_fast_fence(NodeId id, const std::string& rack, MonotonicTime now) {
  const auto name = rack.empty() ? " node " + std::to_string(id.value()) : rack;
  if (fast_fence_ && fast_fence_->rack != name && now - fast_fence_->at < kFastFenceInterval) {
    return false;
  }
  fast_fence_ = FastFence{name, now};
  return true;
}

}  // namespace millrace::controller
