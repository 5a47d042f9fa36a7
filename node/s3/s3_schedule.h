#pragma once

#include <map>
#include <optional>
#include <set>

#include "base/backoff.h"
#include "base/clock.h"
#include "base/random.h"

namespace millrace::node {

/// Decides when each request to S3 is attempted. Pure; owned by the thread of an S3Client.
///
/// A request waits until its backoff has passed and fewer than concurrency() are in flight.
/// Throttling halves that number, and it grows by one after as many completed requests.
class S3Schedule {
 public:
  using Id = std::uint64_t;

  static constexpr std::size_t kConcurrencyMax = 64;
  /// A backoff is between half of this and all of it, doubled for each further failure.
  static constexpr Duration kFirstBackoff = std::chrono::milliseconds(100);
  static constexpr Duration kBackoffMax = std::chrono::seconds(30);

  explicit S3Schedule(Random random) : random_(random) {}

  void add(Id id, MonotonicTime deadline, MonotonicTime now);
  /// Returns a request to attempt now. It is in flight until complete() or retry().
  std::optional<Id> take_due(MonotonicTime now);
  /// Returns and forgets a waiting request whose deadline has passed.
  std::optional<Id> take_expired(MonotonicTime now);
  void complete(Id id);
  void retry(Id id, bool is_throttled, MonotonicTime now);

  /// When take_due() or take_expired() next has a result; the maximum if never.
  [[nodiscard]] MonotonicTime next_event() const;
  [[nodiscard]] std::size_t concurrency() const { return concurrency_; }

 private:
  struct Entry {
    MonotonicTime due;
    MonotonicTime deadline;
    Backoff backoff{kFirstBackoff, kBackoffMax};
    std::uint64_t halvings_at_start = 0;
  };

  void enqueue(Id id);
  void dequeue(Id id);
  [[nodiscard]] bool has_room() const { return entries_.size() - by_due_.size() < concurrency_; }

  Random random_;
  std::map<Id, Entry> entries_;
  // The waiting requests:
  std::set<std::pair<MonotonicTime, Id>> by_due_;
  std::set<std::pair<MonotonicTime, Id>> by_deadline_;
  std::size_t concurrency_ = kConcurrencyMax;
  std::size_t completed_ = 0;  // since the concurrency changed
  std::uint64_t halvings_ = 0;
};

}  // namespace millrace::node
