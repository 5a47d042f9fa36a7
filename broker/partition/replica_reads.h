#pragma once

#include <cstddef>
#include <optional>
#include <variant>

#include "broker/partition/local_replica.h"

/// The requests that only read a replica. None of them returns anything at or above the high
/// watermark to a client.
namespace millrace::broker {

/// The result for one partition of a fetch without its records, and the plan to read them.
struct PlannedRead {
  PartitionFetchResult part;
  std::optional<storage::ReadPlan> plan;
};
PlannedRead plan_fetch(LocalReplica& replica, const PartitionFetch& part,
                       const ShardFetchRequest& request, std::size_t max_bytes);

/// Whether records that `plan` reads have since been truncated or deleted, so that the caller has
/// to plan the read again.
[[nodiscard]] inline bool is_outdated(const LocalReplica& replica, const storage::ReadPlan& plan) {
  return !replica.log || replica.log->outdated(plan);
}

/// Returns the response to ListOffsets, or the search on disk that finds it.
std::variant<OffsetLookupResponse, FindByTime> look_up_offset(LocalReplica& replica,
                                                              const OffsetLookupRequest& request);

/// Returns the response to DescribeProducers. Followers respond too, because every replica has the
/// producer state.
ProducerStateResponse describe_producers(const LocalReplica& replica,
                                         const ProducerStateRequest& request);

}  // namespace millrace::broker
