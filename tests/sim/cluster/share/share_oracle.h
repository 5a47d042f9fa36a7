#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/share/retry_backoff.h"
#include "broker/share/share_records.h"
#include "tests/sim/cluster/cluster_oracle.h"

namespace millrace::sim {

/// Checks what the members of one share group see in one partition: Q1 to Q4 and Q9 of
/// docs/invariants.md. Owner: the ShareScenario.
class ShareOracle {
 public:
  /// When a request was sent, by the oracle's own clock.
  using Moment = std::uint64_t;

  ShareOracle(const ClusterOracle& cluster, std::string name, std::int16_t delivery_limit,
              broker::RetryBackoff backoff)
      : cluster_(cluster),
        name_(std::move(name)),
        delivery_limit_(delivery_limit),
        backoff_(backoff) {}

  Moment now() { return ++clock_; }
  /// `fetched_at` is 0 if the fetch went to a leader that had been replaced, and so may not know
  /// the latest acknowledgements.
  void on_delivered(const broker::AcquiredRange& range, Moment fetched_at, MonotonicTime time);
  void on_sent(const broker::AcquiredRange& range, broker::AcknowledgeType type);
  /// No backoff of this delivery has begun before `earliest_failure`.
  void on_confirmed(const broker::AcquiredRange& range, broker::AcknowledgeType type,
                    MonotonicTime earliest_failure);
  /// Checks that a member has accepted or rejected these records, which the group has finished.
  void check_finished(Offset first, Offset end) const;
  /// Checks that the records whose only finish was a rejection have a dead letter, from `first` on.
  void check_dead_letters(const std::set<Offset>& letters, Offset first) const;
  /// Forgets all records, because the group's offsets were reset.
  void on_reset() { records_.clear(); }

  [[nodiscard]] bool was_delivered(Offset offset) const { return records_.contains(offset); }
  /// The lowest offset that was delivered, or kNoOffset.
  [[nodiscard]] Offset first_delivered() const {
    return records_.empty() ? kNoOffset : records_.begin()->first;
  }
  [[nodiscard]] std::uint64_t confirmed_records() const { return confirmed_records_; }
  void violate(const std::string& what) const { cluster_.violate(what + " (" + name_ + ")"); }

 private:
  struct Record {
    bool is_acceptance_sent = false;
    bool is_rejection_sent = false;
    Moment finished_at = 0;  // 0: no acceptance or rejection is confirmed
    Moment released_at = 0;
    std::int16_t released_count = 0;
    MonotonicTime earliest_due{};  // of the delivery after that release
  };

  const ClusterOracle& cluster_;
  const std::string name_;
  const std::int16_t delivery_limit_;
  const broker::RetryBackoff backoff_;
  Moment clock_ = 0;
  std::map<Offset, Record> records_;
  std::uint64_t confirmed_records_ = 0;
};

}  // namespace millrace::sim
