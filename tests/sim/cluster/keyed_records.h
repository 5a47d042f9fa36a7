#pragma once

#include <cstdint>

#include "tests/sim/cluster/cluster_oracle.h"

/// The records of a compacted topic in the simulation, as functions of the batch number and the
/// record's index in the batch.
namespace millrace::sim {

/// Each set of keys is overwritten for a while and then never again, so records that a replica
/// missed in that time still show at the end of the run.
inline std::int64_t key_of(BatchNumber number, std::int32_t place) {
  constexpr std::int64_t kKeysAtATime = 16;
  constexpr std::int64_t kBatchesForKeys = 40;
  return number / kBatchesForKeys * kKeysAtATime + (number + place) % kKeysAtATime;
}

/// Whether the record is a tombstone. Only producers that retry until they get a response write
/// tombstones: with the others, the oracle could not know whether a key was deleted.
inline bool is_deletion(int producer, BatchNumber number, std::int32_t place) {
  return producer != ClusterOracle::kNoOrder && (number + place) % 3 == 0;
}

}  // namespace millrace::sim
