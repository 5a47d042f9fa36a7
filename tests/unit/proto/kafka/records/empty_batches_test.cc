#include "proto/kafka/records/empty_batches.h"

#include "proto/kafka/records/batch_builder.h"
#include "tests/support/catch.h"

namespace millrace::kafka {
namespace {

SharedBytes batch_with_value(std::string_view value) {
  BatchBuilder builder{BatchOptions()};
  builder.add(TimestampMs(1), std::nullopt, as_bytes(value));
  return builder.build();
}

TEST_CASE("batches without records are left out wherever they stand") {
  const std::string layout = GENERATE("-", "--", "a", "-a", "a-", "a-b", "-ab--c-");
  BytesChain all;
  BytesChain expected;
  for (const char each : layout) {
    const SharedBytes batch = batch_with_value(std::string(1, each));
    all.append(each == '-' ? plain_empty_batch(read_batch_header(batch.view())) : batch);
    if (each != '-') expected.append(batch);
  }
  const BytesChain run(SharedBytes::own(all.flatten()));
  REQUIRE(without_empty_batches(run).flatten() == expected.flatten());
  REQUIRE(last_batch_header(run).record_count == (layout.back() == '-' ? 0 : 1));
}

TEST_CASE("an emptied marker becomes a plain batch with the same offsets and a valid CRC") {
  BatchHeader marker = read_batch_header(batch_with_value("x").view());
  marker.base_offset = Offset(41);
  marker.leader_epoch = LeaderEpoch(7);
  marker.attributes = 0x30;
  marker.producer_id = ProducerId(5);
  const SharedBytes bytes = plain_empty_batch(marker);
  const BatchHeader plain = parse_batch_header(bytes.view()).value();
  REQUIRE(batch_crc_holds(plain, bytes.view()));
  REQUIRE(plain.end_offset() == Offset(42));
  REQUIRE(plain.leader_epoch == LeaderEpoch(7));
  REQUIRE_FALSE(plain.is_control());
  REQUIRE(plain.producer_id == kNoProducerId);
}

}  // namespace
}  // namespace millrace::kafka
