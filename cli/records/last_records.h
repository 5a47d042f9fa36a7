#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "cli/records/backward_search.h"
#include "cli/records/rdkafka.h"

namespace millrace::cli {

using PartitionOffsets = std::map<std::int32_t, std::int64_t>;

/// The offset from which each of the partitions has `count` records up to the end of its range, or
/// its start if it has fewer. Markers, aborted transactions and compaction leave offsets without a
/// record, so the records are read and counted, from the end backwards. A partition that cannot be
/// read, or is silent for `timeout`, gets the offset that the search has reached. No partition is
/// being consumed before or after the call.
PartitionOffsets find_last_records(rd_kafka_topic_t& topic, rd_kafka_queue_t& queue,
                                   const std::map<std::int32_t, OffsetRange>& logs,
                                   std::int64_t count, std::chrono::milliseconds timeout);

}  // namespace millrace::cli
