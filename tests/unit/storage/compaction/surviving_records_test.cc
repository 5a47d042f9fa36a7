#include "storage/compaction/surviving_records.h"

#include <string>

#include "proto/kafka/records/batch_builder.h"
#include "tests/support/catch.h"

namespace millrace::storage {
namespace {

SharedBytes ten_records(kafka::Compression compression) {
  kafka::BatchOptions options;
  options.base_offset = Offset(100);
  options.leader_epoch = LeaderEpoch(3);
  options.compression = compression;
  options.producer_id = ProducerId(7);
  options.producer_epoch = ProducerEpoch(1);
  options.base_sequence = Sequence(40);
  kafka::BatchBuilder builder(options);
  for (int i = 0; i < 10; ++i) {
    const std::string text = "record " + std::to_string(i);
    builder.add(TimestampMs(1'000 + i), as_bytes(text), as_bytes(text));
  }
  return builder.build();
}

TEST_CASE("surviving records keep offsets and timestamps, and their batch its place") {
  for (const auto codec :
       {kafka::Compression::kNone, kafka::Compression::kGzip, kafka::Compression::kSnappy,
        kafka::Compression::kLz4, kafka::Compression::kZstd}) {
    const SharedBytes batch = ten_records(codec);
    const auto before = kafka::read_batch_header(batch.view());
    const auto odd = keep_records(before, batch.view(), [](const kafka::RecordView& record) {
      return record.offset.value() % 2 == 1;
    });
    REQUIRE_OK(odd);
    REQUIRE(odd->count == 5);
    const auto header = kafka::parse_batch_header(odd->batch);
    REQUIRE_OK(header);
    REQUIRE(kafka::batch_crc_holds(*header, odd->batch));
    REQUIRE(header->base_offset == before.base_offset);
    REQUIRE(header->last_offset() == before.last_offset());
    REQUIRE(header->leader_epoch == before.leader_epoch);
    REQUIRE(header->producer_id == before.producer_id);
    REQUIRE(header->base_sequence == before.base_sequence);
    REQUIRE(header->compression_id() == before.compression_id());
    REQUIRE(header->max_timestamp == TimestampMs(1'009));
    std::int64_t next = 101;
    const auto left = keep_records(*header, odd->batch, [&](const kafka::RecordView& record) {
      REQUIRE(record.offset == Offset(next));
      REQUIRE(record.timestamp == TimestampMs(next + 900));
      REQUIRE(as_text(*record.value) == "record " + std::to_string(next - 100));
      next += 2;
      return true;
    });
    REQUIRE_OK(left);
    REQUIRE(left->count == 5);
    REQUIRE(left->batch.empty());
  }
}

TEST_CASE("an empty batch keeps its offsets, its epoch and its producer") {
  const SharedBytes batch = ten_records(kafka::Compression::kLz4);
  const auto before = kafka::read_batch_header(batch.view());
  const auto empty = empty_batch(before);
  REQUIRE(empty.size() == kafka::kBatchHeaderBytes);
  const auto header = kafka::parse_batch_header(empty);
  REQUIRE_OK(header);
  REQUIRE(kafka::batch_crc_holds(*header, empty));
  REQUIRE(header->record_count == 0);
  REQUIRE(header->compression_id() == 0);
  REQUIRE(header->last_offset() == before.last_offset());
  REQUIRE(header->leader_epoch == before.leader_epoch);
  REQUIRE(header->producer_id == before.producer_id);
}

}  // namespace
}  // namespace millrace::storage
