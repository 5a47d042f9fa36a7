#include "broker/record_check.h"

#include "proto/kafka/records/validate_records.h"

namespace millrace::broker {

RecordsChecked check_records(const RecordCheckJob& job) {
  return {kafka::validate_records_in_pieces(job.batch, job.received_at, job.options)};
}

}  // namespace millrace::broker
