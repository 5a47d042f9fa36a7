#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"

namespace millrace::broker {

inline constexpr const char* kOffsetsTopic = "__consumer_offsets";
inline constexpr const char* kTransactionsTopic = "__transaction_state";
inline constexpr const char* kShareStateTopic = "__share_group_state";

/// Returns the partition of __consumer_offsets that stores the group; it can differ from Kafka's.
/// Requires: partitions > 0.
PartitionIndex offsets_partition_of(const std::string& group_id, std::int32_t partitions);
/// Returns the partition of __transaction_state that stores the id, as Kafka computes it.
/// Requires: partitions > 0.
PartitionIndex transactions_partition_of(const std::string& transactional_id,
                                         std::int32_t partitions);

}  // namespace millrace::broker
