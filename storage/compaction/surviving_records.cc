#include "storage/compaction/surviving_records.h"

#include <algorithm>

#include "proto/kafka/records/assemble_batch.h"
#include "proto/kafka/records/compression.h"

namespace millrace::storage {

namespace {

constexpr std::int16_t kCompressionBits = 0x07;

}  // namespace

Result<SurvivingRecords> keep_records(const kafka::BatchHeader& header, ByteView batch,
                                      const std::function<bool(const kafka::RecordView&)>& stays) {
  std::vector<std::uint8_t> storage;
  ASSIGN_OR_RETURN(const ByteView body,
                   kafka::batch_body(header, batch, kafka::kDecompressedBytesMax, storage));
  kafka::RecordReader reader(header, body);
  kafka::RecordView record;
  SurvivingRecords left;
  kafka::BatchHeader left_header = header;
  left_header.max_timestamp = kNoTimestamp;
  std::vector<std::uint8_t> left_body;
  for (;;) {
    ASSIGN_OR_RETURN(const bool more, reader.next(record));
    if (!more) break;
    const ByteView bytes = reader.last_record();
    const bool was_whole = left.count + 1 == reader.index();
    if (!stays(record)) {
      // Most batches are unchanged: nothing is copied before the first record that is removed.
      if (was_whole) left_body.assign(body.data(), bytes.data());
      continue;
    }
    ++left.count;
    left_header.max_timestamp = std::max(left_header.max_timestamp, record.timestamp);
    if (!was_whole) left_body.insert(left_body.end(), bytes.begin(), bytes.end());
  }
  if (left.count == 0 || left.count == header.record_count) return left;
  left_header.record_count = left.count;
  // batch_body() has succeeded, so the codec is valid.
  const auto codec = *kafka::compression_from_id(header.compression_id());
  left.batch = kafka::assemble_batch(left_header, codec == kafka::Compression::kNone
                                                      ? left_body
                                                      : kafka::compress(codec, left_body));
  return left;
}

std::vector<std::uint8_t> empty_batch(kafka::BatchHeader header) {
  header.record_count = 0;
  header.base_timestamp = header.max_timestamp = kNoTimestamp;
  header.attributes = static_cast<std::int16_t>(header.attributes & ~kCompressionBits);
  return kafka::assemble_batch(header, {});
}

}  // namespace millrace::storage
