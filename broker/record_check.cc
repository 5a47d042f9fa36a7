#include "broker/record_check.h"

#include "broker/limits.h"
#include "proto/kafka/records/validate_records.h"

namespace millrace::broker {
namespace {

/// Returns the largest timestamp of the records.
tl::expected<TimestampMs, kafka::ValidationFailure> read_unchecked_records(
    const RecordCheckJob& job, std::shared_ptr<const BatchConditions>& conditions) {
  if (!job.reads_conditions)
    return kafka::validate_records_in_pieces(job.batch, job.received_at, job.options);
  ConditionReader reader(job.acks);
  const kafka::RecordVisitor visitor = reader.visitor();
  auto max_timestamp = kafka::validate_records(job.batch, job.received_at, job.options, &visitor);
  if (!max_timestamp) return max_timestamp;
  auto read = reader.finish();
  if (!read) return tl::unexpected(std::move(read).error());
  conditions = *std::move(read);
  return max_timestamp;
}

}  // namespace

std::size_t estimated_record_bytes(const kafka::ValidatedBatch& batch) {
  return batch.bytes.size() * (batch.header.compression_id() == 0 ? 1 : kExpansionRatioOnLoopMax);
}

Status Recompression::apply(kafka::ValidatedBatch& batch, kafka::ValidateOptions options,
                            kafka::ZstdCompressor& zstd) const {
  // An estimate for the compression context and the buffers.
  constexpr std::size_t kWorkingBytesPerByte = 4;
  MemoryCharge charge(
      memory, kWorkingBytesPerByte * std::min(estimated_record_bytes(batch), records_bytes_max));
  options.decompressed_bytes_max = std::min(options.decompressed_bytes_max, records_bytes_max);
  ASSIGN_OR_RETURN(auto bytes, kafka::recompress(batch, target, options, zstd));
  if (!bytes) return {};
  charge.resize(bytes->size());
  const auto owner = std::make_shared<std::pair<std::vector<std::uint8_t>, MemoryCharge>>(
      std::move(*bytes), std::move(charge));
  batch = {kafka::read_batch_header(owner->first), SharedBytes(owner, owner->first)};
  return {};
}

RecordsChecked check_records(const RecordCheckJob& job) {
  RecordsChecked checked{job.batch};
  if (std::exchange(checked.batch->has_unchecked_records, false)) {
    auto max_timestamp = read_unchecked_records(job, checked.conditions);
    if (!max_timestamp) return {tl::unexpected(std::move(max_timestamp).error())};
    checked.batch->header.max_timestamp = *max_timestamp;
  }
  if (!job.recompression) return checked;
  kafka::ZstdCompressor zstd;
  if (Status done = job.recompression->apply(*checked.batch, job.options, zstd); !done)
    return {tl::unexpected(kafka::ValidationFailure{std::move(done).error(), {}})};
  return checked;
}

}  // namespace millrace::broker
