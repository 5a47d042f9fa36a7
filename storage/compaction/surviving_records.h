#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/result.h"
#include "proto/kafka/records/record_reader.h"

namespace millrace::storage {

/// The records of one batch that survive compaction.
struct SurvivingRecords {
  std::int32_t count = 0;
  /// The batch with only these records, at the same offsets; empty if all or none survive.
  std::vector<std::uint8_t> batch;
};

/// Keeps the records of a whole batch for which `stays` returns true. Offsets, epochs, sequence
/// numbers and timestamps keep their values: the batch covers the same offsets as before. Errors:
/// kCorruptMessage, kInvalidRecord and other errors for malformed records.
Result<SurvivingRecords> keep_records(const kafka::BatchHeader& header, ByteView batch,
                                      const std::function<bool(const kafka::RecordView&)>& stays);

/// Returns the batch without its records. It keeps its offsets, leader epoch and producer.
std::vector<std::uint8_t> empty_batch(kafka::BatchHeader header);

}  // namespace millrace::storage
