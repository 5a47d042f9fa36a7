#include "broker/coordination/coordinator_topics.h"

#include <cstdlib>

#include "base/check.h"
#include "broker/coordination/java_text.h"

namespace millrace::broker {

PartitionIndex offsets_partition_of(const std::string& group_id, std::int32_t partitions) {
  CHECK(partitions > 0);
  return PartitionIndex((java_hash(group_id) & INT32_MAX) % partitions);
}

PartitionIndex transactions_partition_of(const std::string& transactional_id,
                                         std::int32_t partitions) {
  CHECK(partitions > 0);
  const std::int32_t hash = java_hash(transactional_id);
  return PartitionIndex(hash == INT32_MIN ? 0 : std::abs(hash) % partitions);
}

}  // namespace millrace::broker
