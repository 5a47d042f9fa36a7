#include "broker/record_check.h"

#include "proto/kafka/records/validate_records.h"

namespace millrace::broker {

RecordsChecked check_records(const RecordCheckJob& job) {
  if (!job.reads_conditions)
    return {kafka::validate_records_in_pieces(job.batch, job.received_at, job.options)};
  ConditionReader reader(job.acks);
  const kafka::RecordVisitor visitor = reader.visitor();
  auto max_timestamp = kafka::validate_records(job.batch, job.received_at, job.options, &visitor);
  if (!max_timestamp) return {std::move(max_timestamp)};
  auto conditions = reader.finish();
  if (!conditions) return {tl::unexpected(std::move(conditions).error())};
  return {*max_timestamp, *std::move(conditions)};
}

}  // namespace millrace::broker
