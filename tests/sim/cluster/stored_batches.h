#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/shard_config.h"
#include "proto/kafka/records/batch_header.h"
#include "tests/support/sim_file_system.h"

namespace millrace::sim {

/// The location and header of a batch in a segment file.
struct StoredAt {
  std::string file;
  std::uint64_t position = 0;
  kafka::BatchHeader header;
};

/// Returns the batches of the partition's log in order, as a process would read them from this
/// disk, as far as they can be parsed.
std::vector<StoredAt> stored_batches(SimFileSystem& disk, const std::string& topic,
                                     PartitionIndex partition);

/// The first offset that the replica has to have on its disk.
inline Offset local_start_of(const broker::PartitionStats& stats) {
  return stats.tier ? std::max(stats.log_start, stats.tier->local_start) : stats.log_start;
}

}  // namespace millrace::sim
