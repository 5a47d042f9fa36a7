#include "storage/tier/data_object.h"

#include "storage/tier/index_codec.h"
#include "storage/tier/tier_block.h"
#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {

namespace {

DataObject object_of(sim::LogDriver& driver) {
  const auto plan = plan_upload(driver.log(), Offset(0), driver.log().log_end(),
                                {"a.data", 1 << 20, {}, driver.now});
  return build_data_object(driver.disk(), plan.value()).value();
}

Result<BytesChain> decode_object(const SharedBytes& body, const TierEntry& footer) {
  ASSIGN_OR_RETURN(const TierIndex index, decode_index(body.slice(footer.position), footer));
  BytesChain batches;
  for (const TierEntry& entry : index.entries) {
    ASSIGN_OR_RETURN(const TierBlock block,
                     decode_block(body.slice(entry.position, entry.stored_bytes), entry));
    batches.append(block.batches);
  }
  return batches;
}

TEST_CASE("data object: every wrong byte is noticed, and so is another object in its place") {
  sim::LogDriver driver({.segment_bytes = 3000});
  for (int i = 0; i < 5; ++i) driver.put({.value_bytes = 1000});
  DataObject object = object_of(driver);
  REQUIRE(object.body.size() < object.entry.record_bytes / 5);
  const SharedBytes body = SharedBytes::own(object.body.flatten());
  REQUIRE(decode_object(body, object.entry).value().size() == driver.log().segments().bytes());
  for (std::size_t position = 0; position < body.size(); ++position) {
    std::vector<std::uint8_t> bytes = object.body.flatten();
    bytes[position] ^= 0x10;
    REQUIRE_ERROR(decode_object(SharedBytes::own(bytes), object.entry), ErrorCode::kCorrupt);
  }
  object.entry.name = "b.data";
  REQUIRE_ERROR(decode_object(body, object.entry), ErrorCode::kCorrupt);
}

TEST_CASE("data object: a batch that shrinks beyond the limits of decompression stays readable") {
  sim::LogDriver driver;
  driver.put({.value_bytes = 17 << 20});
  const DataObject object = object_of(driver);
  REQUIRE(decode_object(SharedBytes::own(object.body.flatten()), object.entry));
}

TEST_CASE("a tiered log recognizes retries after a crash, local retention and another crash") {
  LogConfig config;
  config.tier.is_enabled = true;
  sim::LogDriver driver(config);
  driver.put({.producer = 7, .sequence = 0});
  driver.log().roll();
  driver.put();
  REQUIRE(driver.reopen());
  driver.log().delete_records(Offset(1));
  driver.commit();
  REQUIRE(driver.reopen());
  REQUIRE(driver.append({.producer = 7, .sequence = 0}).value().duplicate);
}

TEST_CASE("data object: a log that restarts at its end recognizes retries, also after a recovery") {
  sim::LogDriver leader;
  for (int i = 0; i < 5; ++i) leader.put({.producer = 7, .sequence = i});
  const DataObject object = object_of(leader);
  sim::LogDriver follower;
  follower.log().restart_with(
      object.entry.end, decode_producer_snapshot(object.end_state.producer_snapshot.view()).value(),
      follower.now);
  follower.commit();
  REQUIRE(follower.reopen());
  REQUIRE_FALSE(follower.log().lacks_producers());
  REQUIRE(follower.append({.producer = 7, .sequence = 0}).value().duplicate);
  follower.log().restart_at(object.entry.end);
  REQUIRE(follower.log().lacks_producers());
}

}  // namespace

}  // namespace millrace::storage
