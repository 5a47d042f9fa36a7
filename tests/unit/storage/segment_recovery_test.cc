#include "storage/producer_replay.h"
#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

RecoveryInput shut_down(sim::LogDriver& driver) {
  driver.log().close();
  driver.checkpoint();
  REQUIRE(driver.writer().is_checkpointed());
  RecoveryInput input = driver.input();
  input.recovery_point = input.recorded_end;
  input.is_checkpointed = true;
  driver.disk().power_cut();
  driver.disk().bytes_read = 0;
  return input;
}

TEST_CASE("clean restart: an unchanged log costs no write or sync, and few bytes") {
  const auto [batches, value_bytes] =
      GENERATE(table<int, std::size_t>({{0, 0}, {1, 10}, {10'000, 10}, {50, 5'000}, {6, 500'000}}));
  sim::LogDriver driver({.snapshots_batches = true});
  for (int i = 0; i < batches; ++i)
    REQUIRE_OK(
        driver.append({.value_bytes = value_bytes, .timestamp = i, .producer = 7, .sequence = i}));
  if (GENERATE(false, true)) driver.log().roll();
  const RecoveryInput input = shut_down(driver);
  const std::uint64_t calls = driver.disk().call_count();

  Log log(recover_log(driver.disk(), input).value(), input.config);
  REQUIRE(driver.disk().call_count() == calls);
  REQUIRE(driver.disk().bytes_read < 16 << 10);
  REQUIRE(log.log_end() == Offset(batches));
  REQUIRE(log.max_timestamp().offset == Offset(batches - 1));
  log.start_epoch(LeaderEpoch(9));
  for (int i = std::max(0, batches - 5); i < batches; ++i) {
    const auto retry =
        log.append(sim::make_batch({.producer = 7, .sequence = i}), LeaderEpoch(9), {}, driver.now)
            .value();
    REQUIRE((retry.duplicate && retry.first_offset == Offset(i)));
  }
  log.checkpoint();
  REQUIRE_FALSE(log.has_ops());
}

TEST_CASE(
    "clean restart: an older snapshot costs a bounded look-back, until the version allows a new "
    "one") {
  constexpr int kBatches = 200;
  sim::LogDriver driver;
  for (int i = 0; i < kBatches; ++i)
    driver.put({.value_bytes = 100'000, .producer = 7, .sequence = i});
  driver.log().roll();
  const RecoveryInput input = shut_down(driver);
  Log log(recover_log(driver.disk(), input).value(), input.config);
  REQUIRE(driver.disk().bytes_read < kBatches * kafka::kBatchHeaderBytes);
  REQUIRE(log.producers().find(ProducerId(7))->batches.size() == kBatchesRemembered);
  log.checkpoint();
  REQUIRE_FALSE(log.has_ops());
  log.set_config({.snapshots_batches = true});
  log.checkpoint();
  REQUIRE(log.has_ops());
}

TEST_CASE("clean restart: a flipped bit at the end of any file is repaired or reported") {
  sim::LogDriver driver({.index_interval_bytes = 300});
  for (int i = 0; i < 50; ++i) driver.put({.timestamp = 1'000 + i});
  const std::string suffix = GENERATE(".log", ".sum", ".index", ".timeindex");
  const std::string path = driver.log().segments().active().files->path(suffix);
  const RecoveryInput input = shut_down(driver);
  REQUIRE(driver.disk().flip_bit(path, driver.disk().size_of(path) - GENERATE(1U, 3U, 5U), 0));
  REQUIRE_OK(driver.recover(input));
  REQUIRE(driver.log().corruption().has_value() == !suffix.ends_with("index"));
  if (driver.log().corruption())
    REQUIRE_ERROR(driver.log().plan_read(Offset(50), Offset(50), 1), ErrorCode::kStorageError);
  if (!driver.log().corruption()) REQUIRE(driver.read(Offset(0), 1).value().size() == 50);
}

TEST_CASE(
    "clean restart: the journal is needed after a later append, or a checkpoint without space") {
  sim::LogDriver driver;
  driver.checkpoint();
  driver.put();
  REQUIRE_FALSE(driver.writer().is_checkpointed());
  driver.disk().set_capacity(0);
  driver.checkpoint();
  REQUIRE_FALSE(driver.writer().is_checkpointed());
}

}  // namespace

}  // namespace millrace::storage
