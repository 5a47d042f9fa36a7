#pragma once

#include "proto/kafka/records/validate.h"

namespace millrace::broker {

/// A job for the I/O pool: validate the records of a compressed batch that is too large, once
/// decompressed, to validate on the shard's event loop.
struct RecordCheckJob {
  kafka::ValidatedBatch batch;
  TimestampMs received_at;
  kafka::ValidateOptions options;
};
struct RecordsChecked {
  tl::expected<TimestampMs, kafka::ValidationFailure> max_timestamp;
};

/// Decompresses and validates the batch's records. Returns their largest timestamp, or why the
/// batch is invalid. May be called on any thread, and may take a second.
RecordsChecked check_records(const RecordCheckJob& job);

}  // namespace millrace::broker
