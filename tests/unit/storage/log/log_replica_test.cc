#include <algorithm>

#include "storage/log/log.h"
#include "tests/support/catch.h"
#include "tests/unit/storage/runs.h"

namespace millrace::storage {
namespace {

using sim::LogDriver;
using sim::make_run;
using sim::RunBatch;

std::vector<AppendOp> appends_of(const std::vector<WriteOp>& ops) {
  std::vector<AppendOp> found;
  for (const WriteOp& op : ops)
    if (const auto* each = std::get_if<AppendOp>(&op)) found.push_back(*each);
  return found;
}

/// Everything that a log holds, as one run.
SharedBytes whole(LogDriver& leader) {
  std::vector<std::uint8_t> run;
  const auto batches = leader.read(leader.log().log_start());
  for (const auto& batch : *batches) run.insert(run.end(), batch.bytes.begin(), batch.bytes.end());
  return SharedBytes::own(std::move(run));
}

std::vector<RunBatch> batches_from(std::int64_t base, int count) {
  std::vector<RunBatch> batches;
  for (int i = 0; i < count; ++i) batches.push_back({.base = base + i});
  return batches;
}

}  // namespace

TEST_CASE("log as a follower: has the leader's bytes, epochs and producers") {
  LogDriver leader({.segment_bytes = 900, .index_interval_bytes = 200});
  for (int i = 0; i < 40; ++i) {
    leader.epoch = LeaderEpoch(1 + i / 15);
    leader.put({.records = 1 + i % 3,
                .timestamp = 1'000 + i * 7 % 50,
                .producer = i % 4,
                .sequence = 0,
                .fill = static_cast<char>('a' + i % 20)});
    if (i % 4 == 3) break;
  }
  for (int i = 0; i < 30; ++i) {
    leader.epoch = LeaderEpoch(2 + i / 15);
    leader.put({.records = 1 + i % 3, .timestamp = 2'000 + i * 7 % 50});
  }
  LogDriver follower({.segment_bytes = 700, .index_interval_bytes = 300});
  const auto run = whole(leader);
  REQUIRE(*follower.log().append_replicated(run, follower.now) == leader.log().log_end());
  follower.commit();
  const auto check = [&] {
    REQUIRE(whole(follower) == run);
    REQUIRE(follower.log().durable_end() == leader.log().log_end());
    REQUIRE(follower.log().epochs().entries() == leader.log().epochs().entries());
    REQUIRE(follower.log().max_timestamp().timestamp == leader.log().max_timestamp().timestamp);
    REQUIRE(follower.log().producers().producers() == leader.log().producers().producers());
  };
  check();
  REQUIRE(follower.log().segments().size() > 3);
  REQUIRE_OK(follower.reopen());
  check();
}

TEST_CASE("log as a follower: a run is one write for each segment") {
  LogDriver driver({.segment_bytes = 1'000});
  const auto run = make_run(batches_from(0, 30));
  REQUIRE_OK(driver.log().append_replicated(run, driver.now));
  const auto ops = driver.log().take_ops();
  const auto appends = appends_of(ops);
  REQUIRE(appends.size() == driver.log().segments().size());
  REQUIRE(appends.size() < 5);
  std::size_t sums = 0;
  for (const AppendOp& op : appends) {
    REQUIRE(op.position == 0);
    REQUIRE(op.bytes.size() <= 1'000);
    REQUIRE(op.bytes.pieces().size() == 1);  // nothing is copied
    REQUIRE(op.epoch == LeaderEpoch(1));
    sums += op.sums.size();
  }
  REQUIRE(sums == 30);
  REQUIRE(appends.back().end_offset == Offset(30));
  // A leader epoch reaches the disk before its first records do.
  REQUIRE(std::holds_alternative<ReplaceFileOp>(ops.front()));
}

TEST_CASE("log as a follower: gaps are kept, in reads and over a restart") {
  LogDriver driver({.segment_bytes = 400, .index_interval_bytes = 1});
  std::vector<RunBatch> batches;
  for (std::int64_t i = 0; i < 20; ++i) batches.push_back({.base = i * 10, .records = 3});
  const auto run = make_run(batches);
  REQUIRE(*driver.log().append_replicated(run, driver.now) == Offset(193));
  driver.commit();
  for (int life = 0; life < 2; ++life) {
    for (std::int64_t from = 0; from < 193; ++from) {
      CAPTURE(life, from);
      const auto read = driver.read(Offset(from));
      REQUIRE_OK(read);
      const std::int64_t first = (from + 7) / 10 * 10;  // the batch that holds it, or the next
      REQUIRE(read->front().header.base_offset == Offset(first));
      REQUIRE(read->back().header.end_offset() == Offset(193));
    }
    REQUIRE_OK(driver.reopen());
    REQUIRE_FALSE(driver.log().corruption().has_value());
    REQUIRE(driver.log().log_end() == Offset(193));
  }
}

TEST_CASE("log as a follower: of a run that is refused nothing is stored") {
  LogDriver driver;
  REQUIRE_OK(driver.log().append_replicated(make_run(batches_from(0, 3)), driver.now));
  driver.commit();
  const auto before = driver.log().describe();
  const auto refuse = [&](const std::vector<RunBatch>& batches, ErrorCode code) {
    REQUIRE_ERROR(driver.log().append_replicated(make_run(batches), driver.now), code);
    REQUIRE(driver.log().describe() == before);
    REQUIRE(driver.log().take_ops().empty());
  };
  refuse({{.base = 3, .epoch = 2}, {.base = 3, .epoch = 2}}, ErrorCode::kOffsetOutOfRange);
  refuse({{.base = 3, .epoch = 0}}, ErrorCode::kFencedLeaderEpoch);
  auto run = make_run(batches_from(3, 4));
  REQUIRE_ERROR(driver.log().append_replicated(run.slice(0, run.size() - 1), driver.now),
                ErrorCode::kCorruptMessage);
  REQUIRE(driver.log().describe() == before);
  REQUIRE(*driver.log().append_replicated({}, driver.now) == Offset(3));
  REQUIRE(driver.log().take_ops().empty());
}

TEST_CASE("log as a follower: an epoch without records gives way to what its leader lacks") {
  LogDriver driver;
  driver.put();
  driver.log().start_epoch(LeaderEpoch(5));
  driver.commit();
  REQUIRE_OK(driver.log().append_replicated(make_run({{.base = 1, .epoch = 3}}), driver.now));
  driver.commit();
  const std::vector<EpochEntry> expected{{LeaderEpoch(1), Offset(0)}, {LeaderEpoch(3), Offset(1)}};
  REQUIRE(driver.log().epochs().entries() == expected);
  REQUIRE_OK(driver.reopen());
  REQUIRE(driver.log().epochs().entries() == expected);
}

TEST_CASE("log as a follower: a run that finds no space is taken back to what was written") {
  // Vary the free space, so that the write fails in each of the run's segments.
  for (std::uint64_t room = 0; room < 2'700; room += 150) {
    CAPTURE(room);
    LogDriver driver({.segment_bytes = 1'000, .index_interval_bytes = 1});
    std::vector<RunBatch> batches;
    for (std::int32_t i = 0; i < 5; ++i)
      batches.push_back({.base = i, .producer = 1, .sequence = i});
    REQUIRE_OK(driver.log().append_replicated(make_run(batches), driver.now));
    driver.commit();
    const auto producers = driver.log().producers().producers();
    batches.clear();
    for (std::int32_t i = 5; i < 40; ++i)
      batches.push_back({.base = i, .epoch = 2, .producer = 1, .sequence = i});
    const auto run = make_run(batches);
    REQUIRE_OK(driver.log().append_replicated(run, driver.now));
    driver.disk().set_capacity(std::uint64_t{1} << 40);
    const auto taken = (std::uint64_t{1} << 40) - driver.disk().space("/")->free_bytes;
    driver.disk().set_capacity(taken + room);
    driver.write();
    const Offset end = driver.log().log_end();
    REQUIRE(end >= Offset(5));
    REQUIRE(end < Offset(40));
    REQUIRE(driver.log().written_end() == end);
    if (end == Offset(5)) REQUIRE(driver.log().producers().producers() == producers);
    REQUIRE(driver.log().producers().producers().at(ProducerId(1)).batches.back().last_offset ==
            end - 1);
    REQUIRE_ERROR(driver.log().append_replicated(run, driver.now), ErrorCode::kNoSpace);

    driver.disk().set_capacity(std::nullopt);
    driver.log().resume();
    batches.erase(batches.begin(), batches.begin() + (end - Offset(5)));
    REQUIRE(*driver.log().append_replicated(make_run(batches), driver.now) == Offset(40));
    driver.commit();
    REQUIRE(driver.log().durable_end() == Offset(40));
    REQUIRE_OK(driver.reopen());
    REQUIRE_FALSE(driver.log().corruption().has_value());
    REQUIRE(driver.read(Offset(0))->size() == 40);
  }
}

}  // namespace millrace::storage
