#pragma once

#include <cstddef>
#include <optional>
#include <variant>

#include "broker/partition/local_replica.h"

/// The requests that only read a replica. None of them returns anything at or above the high
/// watermark to a client.
namespace millrace::broker {

/// One partition's fetch result, still without records, and the plan for reading the records.
struct PlannedRead {
  PartitionFetchResult part;
  std::optional<storage::ReadPlan> plan;
  bool is_remote = false;  // the plan has no files, and is for the TierReader
};
PlannedRead plan_fetch(LocalReplica& replica, const PartitionFetch& part,
                       const ShardFetchRequest& request, std::size_t max_bytes);

/// Whether records that `plan` reads have since been truncated or deleted, so that the caller has
/// to plan the read again.
[[nodiscard]] inline bool is_outdated(const LocalReplica& replica, const storage::ReadPlan& plan) {
  return !replica.log || replica.log->outdated(plan);
}

/// Returns the ListOffsets response, or a FindByTime job if the offset has to be searched on disk.
std::variant<OffsetLookupResponse, FindByTime> look_up_offset(LocalReplica& replica,
                                                              const OffsetLookupRequest& request);

/// Whether the bucket has to be searched before look_up_offset() is called.
[[nodiscard]] bool needs_remote_lookup(const LocalReplica& replica,
                                       const OffsetLookupRequest& request);

/// Returns the response to DescribeProducers. Followers respond too, because every replica has the
/// producer state.
ProducerStateResponse describe_producers(const LocalReplica& replica,
                                         const ProducerStateRequest& request);

}  // namespace millrace::broker
