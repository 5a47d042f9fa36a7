#include "health/lag.h"

#include <algorithm>

namespace millrace::health {

std::optional<Offset> first_unread(const ClusterSnapshot& cluster, const NamedPartition& id,
                                   Offset committed) {
  const auto end = cluster.log_ends.find(id);
  if (committed < Offset(0) || end == cluster.log_ends.end() ||
      end->second.records_behind(committed) == 0)
    return std::nullopt;
  const auto start = cluster.log_starts.find(id);
  return start == cluster.log_starts.end() ? committed : std::max(committed, start->second.offset);
}

PartitionLag partition_lag(const ClusterSnapshot& cluster, const NamedPartition& id,
                           Offset committed, TimestampMs now) {
  PartitionLag lag{.id = id, .has_commit = committed >= Offset(0)};
  const auto end = cluster.log_ends.find(id);
  if (!lag.has_commit || end == cluster.log_ends.end()) return lag;
  lag.records = end->second.records_behind(committed);
  const auto first = first_unread(cluster, id, committed);
  if (!first) {
    lag.seconds = 0;
    return lag;
  }
  if (const auto start = cluster.log_starts.find(id); start != cluster.log_starts.end())
    lag.deleted = start->second.records_behind(committed);
  const auto since = cluster.record_times.find({id, *first});
  if (since != cluster.record_times.end() && since->second >= TimestampMs(0))
    lag.seconds = std::max<std::int64_t>(0, now - since->second) / 1000;
  return lag;
}

GroupLag sum_of(const std::vector<PartitionLag>& partitions) {
  GroupLag sum;
  if (partitions.empty()) return {.records = 0, .seconds = 0};
  for (const auto& partition : partitions) {
    if (partition.records) {
      sum.records = sum.records.value_or(0) + *partition.records;
    } else {
      ++(partition.has_commit ? sum.without_end : sum.without_commit);
    }
    if (partition.seconds) sum.seconds = std::max(sum.seconds.value_or(0), *partition.seconds);
  }
  return sum;
}

}  // namespace millrace::health
