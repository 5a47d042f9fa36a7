#include "node/s3/s3_schedule.h"

#include <algorithm>

namespace millrace::node {

void S3Schedule::add(Id id, MonotonicTime deadline, MonotonicTime now) {
  entries_[id] = {now, deadline};
  enqueue(id);
}

std::optional<S3Schedule::Id> S3Schedule::take_due(MonotonicTime now) {
  if (by_due_.empty() || by_due_.begin()->first > now || !has_room()) return std::nullopt;
  const Id id = by_due_.begin()->second;
  dequeue(id);
  entries_.at(id).halvings_at_start = halvings_;
  return id;
}

std::optional<S3Schedule::Id> S3Schedule::take_expired(MonotonicTime now) {
  if (by_deadline_.empty() || by_deadline_.begin()->first > now) return std::nullopt;
  const Id id = by_deadline_.begin()->second;
  dequeue(id);
  entries_.erase(id);
  return id;
}

void S3Schedule::complete(Id id) {
  entries_.erase(id);
  if (++completed_ < concurrency_) return;
  completed_ = 0;
  concurrency_ = std::min(concurrency_ + 1, kConcurrencyMax);
}

void S3Schedule::retry(Id id, bool is_throttled, MonotonicTime now) {
  Entry& entry = entries_.at(id);
  // Requests that were in flight together report the same overload.
  if (is_throttled && entry.halvings_at_start == halvings_) {
    ++halvings_;
    completed_ = 0;
    concurrency_ = std::max<std::size_t>(concurrency_ / 2, 1);
  }
  entry.due = now + entry.backoff.next_with_jitter(random_);
  enqueue(id);
}

MonotonicTime S3Schedule::next_event() const {
  if (by_due_.empty()) return MonotonicTime::max();
  const MonotonicTime deadline = by_deadline_.begin()->first;
  return has_room() ? std::min(by_due_.begin()->first, deadline) : deadline;
}

void S3Schedule::enqueue(Id id) {
  by_due_.emplace(entries_.at(id).due, id);
  by_deadline_.emplace(entries_.at(id).deadline, id);
}

void S3Schedule::dequeue(Id id) {
  by_due_.erase({entries_.at(id).due, id});
  by_deadline_.erase({entries_.at(id).deadline, id});
}

}  // namespace millrace::node
