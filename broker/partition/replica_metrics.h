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

  /// Updates the estimate of how many bytes per second are appended to the log. The owner has to
  /// call this function about once a second.
  void measure_write_rate();
  /// Returns the replica's metrics, without the fields for compaction and scrubbing.
  [[nodiscard]] PartitionStats stats() const;
  /// Returns the response to a group coordinator's LagRequest: the log start offset, the high
  /// watermark and, for each committed offset in the request, a forecast of when retention will
  /// delete the first unread record. `retention_groups_end` is the offset up to which all groups in
  /// millrace.retention.groups have read. Requires: the replica has a log.
  [[nodiscard]] LagResponse lag(const LagRequest& request, Offset retention_groups_end) const;

 private:
  [[nodiscard]] double write_rate() const;

  const LocalReplica& replica_;
  RecentRate write_rate_{kWriteRateMemory};
};

}  // namespace millrace::broker
