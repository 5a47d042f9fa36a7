#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "health/cluster_snapshot.h"

namespace millrace::health {

/// How far a group is behind in one partition. Unknown values are empty.
struct PartitionLag {
  NamedPartition id;
  bool has_commit = false;
  std::optional<std::int64_t> records;
  std::optional<std::int64_t> seconds;
  std::int64_t deleted = 0;  // how many of `records` are below the log start offset
};

/// How far a group is behind in all partitions whose lag is known.
struct GroupLag {
  std::optional<std::int64_t> records;  // not set if no partition's lag is known
  std::optional<std::int64_t> seconds;  // the age of the oldest unread record
  int without_commit = 0;               // partitions that members read and never commit
  int without_end = 0;                  // partitions with a commit whose log end is unknown

  [[nodiscard]] int unknown() const { return without_commit + without_end; }
};

/// Returns the offset of the first record that a group has not read and that the log still holds.
/// Returns nullopt if the group has no committed offset or has read every record, or if the
/// snapshot lacks the log end offset.
std::optional<Offset> first_unread(const ClusterSnapshot& cluster, const NamedPartition& id,
                                   Offset committed);

/// Returns a group's lag in one partition. If there are unread records, the lag in seconds is known
/// only if the snapshot has the record time of first_unread().
PartitionLag partition_lag(const ClusterSnapshot& cluster, const NamedPartition& id,
                           Offset committed, TimestampMs now);

GroupLag sum_of(const std::vector<PartitionLag>& partitions);

}  // namespace millrace::health
