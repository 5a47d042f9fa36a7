#pragma once

#include "proto/kafka/records/validate.h"

namespace millrace::broker {

/// A compressed batch whose records would take too long to check on a loop.
struct RecordCheckJob {
  kafka::ValidatedBatch batch;
  TimestampMs received_at;
  kafka::ValidateOptions options;
};
struct RecordsChecked {
  tl::expected<TimestampMs, kafka::ValidationFailure> max_timestamp;
};

/// Any thread; may take a second.
RecordsChecked check_records(const RecordCheckJob& job);

}  // namespace millrace::broker
