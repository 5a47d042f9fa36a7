#pragma once

#include "broker/conditions/batch_conditions.h"
#include "proto/kafka/records/validate.h"

namespace millrace::broker {

/// A job for the I/O pool: validate the records of a compressed batch that is too large, once
/// decompressed, to validate on the shard's event loop.
struct RecordCheckJob {
  kafka::ValidatedBatch batch;
  TimestampMs received_at;
  kafka::ValidateOptions options;
  bool reads_conditions = false;
  std::int16_t acks = -1;
};
struct RecordsChecked {
  tl::expected<TimestampMs, kafka::ValidationFailure> max_timestamp;
  std::shared_ptr<const BatchConditions> conditions{};
};

/// Decompresses and validates the batch's records. Returns their largest timestamp, or why the
/// batch is invalid. May be called on any thread, and may take a second.
RecordsChecked check_records(const RecordCheckJob& job);

}  // namespace millrace::broker
