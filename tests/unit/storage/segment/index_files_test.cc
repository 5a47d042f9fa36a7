#include "storage/segment/index_files.h"

#include "storage/log/retention_forecast.h"
#include "storage/scrub.h"
#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

/// A log whose batch n has one record, with offset n and timestamp 1000 + n.
struct ShortIndexLog : sim::LogDriver {
  explicit ShortIndexLog(std::uint64_t loaded_bytes_max = 0)
      : LogDriver({.index_interval_bytes = 300, .loaded_index_bytes_max = loaded_bytes_max}) {}

  void add(int batches) {
    for (int i = 0; i < batches; ++i)
      REQUIRE_OK(append({.timestamp = 1'000 + log().log_end().value()}));
    commit();
  }
  void add_and_shrink(int batches) {
    add(batches);
    log().save_and_shrink_index();
    checkpoint();
  }
  void require_every_offset() {
    for (Offset offset(0); offset < log().log_end(); offset = offset + 1) {
      log().shrink_index();
      REQUIRE(find(TimestampMs(1'000 + offset.value())).value().offset == offset);
      REQUIRE(read(offset, 1, offset + 1).value().at(0).header.base_offset == offset);
    }
    REQUIRE(std::ssize(read(Offset(0), 1'000).value()) == log().log_end().value());
  }
};

TEST_CASE(
    "index tail: memory does not grow with the batches, and the files are those of a whole index") {
  ShortIndexLog driver;
  ShortIndexLog whole;
  for (int round = 0; round < 5; ++round) {
    driver.add_and_shrink(1'000);
    REQUIRE(driver.log().segments().unsaved_index_bytes() < 200);
    whole.add(1'000);
    whole.log().checkpoint();
  }
  const LogSegment& active = driver.log().segments().active();
  const SegmentIndex& expected = *whole.log().segments().active().index;
  const auto saved = load_index(driver.disk(), *active.files, active.bytes).value();
  REQUIRE(saved->offsets() == expected.offsets());
  REQUIRE(saved->times() == expected.times());
  REQUIRE(saved->sums() == expected.sums());
  REQUIRE(active.index->counts().sums == 5'000);
}

TEST_CASE("index tail: every offset and timestamp is found") {
  ShortIndexLog driver(GENERATE(std::uint64_t{0}, UINT64_MAX));
  driver.add_and_shrink(100);
  driver.add(30);
  SECTION("in the active segment") {}
  SECTION("after a roll") {
    driver.log().roll();
    driver.add(5);
  }
  SECTION("after the rolled segment is saved") {
    driver.log().roll();
    driver.checkpoint();
  }
  SECTION("after a truncation") {
    const Offset end(GENERATE(1, 50, 99, 120));
    REQUIRE(driver.truncate(end) == end);
    driver.add_and_shrink(40);
  }
  SECTION("after a power cut") {
    RecoveryInput input = driver.input();
    input.active_index_bytes_max = 0;
    driver.disk().power_cut();
    REQUIRE_OK(driver.reopen(input));
    REQUIRE(driver.log().segments().active().index->is_tail());
  }
  SECTION("after the loss of the sparse indexes") {
    for (const char* suffix : {".index", ".timeindex"})
      REQUIRE_OK(driver.disk().remove_file(driver.log().segments().active().files->path(suffix)));
    driver.add_and_shrink(40);
  }
  driver.require_every_offset();
}

TEST_CASE("index tail: a read loads only its part of a large index") {
  ShortIndexLog driver;
  driver.add_and_shrink(5'000);
  for (const Offset offset : {Offset(0), Offset(5), Offset(2'500), Offset(4'900)}) {
    driver.disk().bytes_read = 0;
    REQUIRE(driver.read(offset, 1'000, offset + 10).value().size() == 10);
    REQUIRE(driver.disk().bytes_read < 10'000);
  }
}

TEST_CASE("index tail: a record below the tail keeps its age") {
  ShortIndexLog driver;
  driver.add_and_shrink(101);
  REQUIRE(forecast_record(driver.log().segments(), {}, Offset(10), {}).written_by ==
          TimestampMs(1'010));
}

TEST_CASE("index tail: the scrubber continues while the files grow, and checks them") {
  ShortIndexLog driver;
  driver.add_and_shrink(100);
  driver.add(100);
  ScrubPass pass(Offset(0), Offset(200));
  while (!pass.is_done(driver.log())) {
    const ScrubPlan plan = pass.plan(driver.log()).value();
    const auto step = scrub(driver.disk(), plan);
    REQUIRE_OK(step);
    pass.on_step(plan, *step);
    driver.add_and_shrink(10);
  }
  REQUIRE(driver.disk().flip_bit(driver.log().segments().active().files->path(".sum"), 5, 0));
  REQUIRE_ERROR(scrub(driver.disk(), ScrubPass(Offset(0), Offset(200)).plan(driver.log()).value()),
                ErrorCode::kCorruptMessage);
}

}  // namespace

}  // namespace millrace::storage
