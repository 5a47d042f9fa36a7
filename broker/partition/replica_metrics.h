#pragma once

#include <optional>

#include "base/recent_rate.h"
#include "broker/limits.h"
#include "broker/partition/local_replica.h"

namespace millrace::broker {

/// Returns the oldest transaction that has records in the replica's log and no marker yet.
std::optional<OpenTransaction> oldest_transaction(const LocalReplica& replica);

/// Measures how fast one replica's log grows, and derives its metrics and the retention forecasts
/// for consumer groups. Owned by the Partition.
class ReplicaMetrics {
 public:
  /// `replica` outlives this object.
  explicit ReplicaMetrics(const LocalReplica& replica) : replica_(replica) {}

  /// To be called about once a second.
  void measure_write_rate();
  /// Returns the replica's metrics, without the fields for compaction and scrubbing.
  [[nodiscard]] PartitionStats stats() const;
  /// Returns the response to a group coordinator's LagRequest. `retention_groups_end` comes from
  /// LeaderRole::retention_groups_end(). Requires: the replica has a log.
  [[nodiscard]] LagResponse lag(const LagRequest& request, Offset retention_groups_end) const;

 private:
  const LocalReplica& replica_;
  RecentRate write_rate_{kWriteRateMemory};
};

}  // namespace millrace::broker
