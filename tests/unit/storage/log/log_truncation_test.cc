#include "tests/unit/storage/directory_life.h"
#include "tests/unit/storage/runs.h"

/// What a follower relies on when it truncates its log.
namespace millrace::storage {
namespace {

using sim::DirectoryLife;
using sim::LogDriver;
using sim::make_run;

const AssignedPartition kPartition{{TopicId(Uuid({1})), PartitionIndex(0)}, "orders", 5};

DirectoryLife open(sim::SimFileSystem& files) {
  return {files, {kPartition}, {.segment_bytes = 400, .index_interval_bytes = 100}};
}

void append(DirectoryLife& life, int count) {
  for (int i = 0; i < count; ++i) {
    const std::int64_t end = life.log().log_end().value();
    REQUIRE_OK(life.log().append_replicated(make_run({{.base = end}}), TimestampMs(1)));
    life.commit();
  }
}

}  // namespace

TEST_CASE("log truncation: in a gap the log ends with the last batch before it") {
  for (std::int64_t end = 0; end <= 63; ++end) {
    CAPTURE(end);
    LogDriver driver({.segment_bytes = 200, .index_interval_bytes = 1});
    std::vector<sim::RunBatch> batches;
    for (std::int64_t i = 0; i < 7; ++i) batches.push_back({.base = i * 10, .records = 3});
    REQUIRE_OK(driver.log().append_replicated(make_run(batches), driver.now));
    driver.commit();
    const std::int64_t whole = (end + 7) / 10;  // batches that end at or below
    const std::int64_t expected = whole == 0 ? 0 : (whole - 1) * 10 + 3;
    REQUIRE(driver.truncate(Offset(end)) == Offset(expected));
    REQUIRE_OK(driver.reopen());
    REQUIRE_FALSE(driver.log().corruption().has_value());
    REQUIRE(driver.log().log_end() == Offset(expected));
    REQUIRE_OK(driver.log().append_replicated(make_run({{.base = 100}}), driver.now));
    driver.commit();
    REQUIRE(driver.read(Offset(0))->size() == static_cast<std::size_t>(whole) + 1);
  }
}

TEST_CASE("log truncation: down to the log start, which may lie inside a batch") {
  for (const std::int64_t start : {3, 4, 5, 6}) {
    CAPTURE(start);
    LogDriver driver;
    for (int i = 0; i < 4; ++i) driver.put({.records = 3});
    driver.log().delete_records(Offset(start));
    REQUIRE(driver.truncate(Offset(start)) == Offset(start));
    REQUIRE(driver.log().log_start() == Offset(start));
    REQUIRE_FALSE(driver.log().truncating());
    REQUIRE(driver.put().first_offset == Offset(start));
    REQUIRE_OK(driver.reopen());
    REQUIRE_FALSE(driver.log().corruption().has_value());
    REQUIRE(driver.log().log_end() == Offset(start + 1));
  }
}

TEST_CASE("log truncation: at the log end only an epoch without records goes") {
  LogDriver driver;
  driver.put();
  driver.log().start_epoch(LeaderEpoch(5));
  REQUIRE(driver.truncate(Offset(1)) == Offset(1));
  REQUIRE(driver.log().epochs().latest() == LeaderEpoch(1));
  REQUIRE(driver.read(Offset(0))->size() == 1);
}

TEST_CASE("log truncation: an epoch that begins meanwhile is not forgotten by the disk") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    append(life, 6);
    const auto cut = locate_truncation(files, life.log().plan_truncate(Offset(3), TimestampMs(1)));
    REQUIRE_OK(cut);
    REQUIRE(life.log().truncate(*cut));
    life.log().start_epoch(LeaderEpoch(9));
    life.commit();
    REQUIRE_OK(life.log().append_replicated(make_run({{.base = 3, .epoch = 9}}), TimestampMs(1)));
    life.checkpoint();
    life.checkpoint();
    files.power_cut();
  }
  DirectoryLife life = open(files);
  REQUIRE(life.log().epochs().entries() ==
          std::vector<EpochEntry>{{LeaderEpoch(1), Offset(0)}, {LeaderEpoch(9), Offset(3)}});
}

TEST_CASE("log truncation: a run in the journal does not come back beyond the truncation") {
  for (const bool in_one_round : {false, true}) {
    CAPTURE(in_one_round);
    sim::SimFileSystem files(1, {0, 0, 0});
    DirectoryLife::form(files);
    {
      DirectoryLife life = open(files);
      REQUIRE_OK(life.log().append_replicated(
          make_run({{.base = 0}, {.base = 1}, {.base = 2}, {.base = 3}}), TimestampMs(1)));
      if (in_one_round) {
        life.write();
      } else {
        life.commit();
      }
      life.truncate(Offset(2));
      files.power_cut();
    }
    DirectoryLife life = open(files);
    REQUIRE_FALSE(life.log().corruption().has_value());
    REQUIRE(life.log().log_end() == Offset(2));
  }
}

TEST_CASE("log truncation: truncating at the corruption makes the log usable again") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    append(life, 20);
    life.checkpoint();
    files.power_cut();
  }
  {
    const DirectoryLife life = open(files);  // empties the journal, which would fix the corruption
    files.power_cut();
  }
  REQUIRE(files.flip_bit("/d/orders-0/00000000000000000000.log", 180, 1));
  REQUIRE_OK(files.remove_file("/d/orders-0/00000000000000000000.index"));
  REQUIRE_OK(files.sync_directory("/d/orders-0"));
  {
    DirectoryLife life = open(files);
    REQUIRE(life.log().corruption().has_value());
    const Offset first = life.log().corruption()->first_offset;
    REQUIRE(first > Offset(0));
    REQUIRE(life.log().acked_end() == Offset(20));
    life.truncate(first);
    REQUIRE_FALSE(life.log().corruption().has_value());
    REQUIRE(life.log().log_end() == first);
    append(life, 30);
    files.power_cut();
  }
  DirectoryLife life = open(files);
  REQUIRE_FALSE(life.log().corruption().has_value());
  REQUIRE(life.log().log_end() >= Offset(30));
}

TEST_CASE("log truncation: it waits for a recovery point that a checkpoint could not write") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    append(life, 6);
    life.checkpoint();
    auto checkpoint = life.writer().start_checkpoint();
    checkpoint->run(run_in_order);
    life.truncate(Offset(3));
    files.set_capacity(0);
    life.writer().finish_checkpoint(std::move(checkpoint));
    sim::apply_file_changes(life.writer());
  }
  files.power_cut();
  files.set_capacity(std::nullopt);
  DirectoryLife life = open(files);
  REQUIRE(!life.log().corruption());
  REQUIRE(life.log().log_end() >= Offset(3));
}

}  // namespace millrace::storage
