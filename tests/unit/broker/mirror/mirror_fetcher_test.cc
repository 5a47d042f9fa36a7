#include "broker/mirror/mirror_fetcher.h"

#include "tests/unit/broker/mirror/mirror_fixture.h"

namespace millrace::broker {
namespace {

TEST_CASE("mirror: the rate limit holds, no partition starves, and the status shows the rate") {
  MirrorFixture f(1);
  f.source.create_topic("t", 3);
  for (auto& partition : f.source.topics["t"].partitions) {
    for (int i = 0; i < 300; ++i) partition.append({.value_bytes = 10'000});
  }
  f.request.max_bytes_per_second = 200'000;
  f.create();
  f.pass(std::chrono::seconds(19));
  std::int64_t copied = 0;
  std::int64_t per_second = 0;
  for (const auto& partition : f.topic().partitions) {
    REQUIRE(partition.copied_end > Offset(100));
    REQUIRE(partition.lag == 300 - partition.copied_end.value());
    REQUIRE(partition.behind_ms > 19'000);
    copied += partition.copied_end.value();
    per_second += partition.copied_per_second;
  }
  REQUIRE(copied <= 20 * 20 + 10);
  REQUIRE(per_second >= 14);
  REQUIRE(per_second <= 26);
  f.request.max_bytes_per_second = 0;
  f.run(MirrorAction::kUpdate);
  f.require_equal();
}

TEST_CASE("mirror: the throttle time of the source is obeyed") {
  MirrorFixture f(1);
  f.create();
  f.source.next_throttle_ms = 5'000;
  f.at_source().append();
  f.pass(std::chrono::seconds(4));
  REQUIRE(f.end() == Offset(0));
  REQUIRE(f.partition().problem.empty());
  f.pass(std::chrono::seconds(2));
  f.require_equal();
}

TEST_CASE("mirror: fetching stops while too many copies are uncommitted") {
  MirrorFixture f(1);
  const std::size_t partitions = GENERATE(1U, 4U);
  f.source.create_topic("t", partitions);
  f.create();
  f.broker.rounds_run = false;
  constexpr std::size_t kBatchBytes = 1'000'000;
  for (auto& partition : f.source.topics["t"].partitions) {
    for (int i = 0; i < 14; ++i) partition.append({.value_bytes = kBatchBytes});
  }
  f.source.fetch_bytes_max = 1;  // one batch in each response
  f.source.fetches = 0;
  f.broker.settle();
  const std::uint64_t limit =
      partitions == 1 ? kUncommittedCopyBytesPerPartitionMax : kUncommittedCopyBytesMax;
  REQUIRE(f.source.fetches == limit / kBatchBytes + 1);
  f.broker.rounds_run = true;
  f.pass();
  f.require_equal();
}

TEST_CASE("mirror: partitions below min.insync.replicas do not stop the others") {
  MirrorFixture f(1);
  constexpr std::int32_t kStuckPartitions = 3;
  f.source.create_topic("t2", kStuckPartitions);
  f.create();
  const auto set_isr = [&](const std::vector<NodeId>& isr) {
    for (std::int32_t i = 0; i < kStuckPartitions; ++i) {
      controller::Partition state = f.broker.topic("t2").partitions[static_cast<std::size_t>(i)];
      state.replicas = {NodeId(1), NodeId(2)};
      state.directories = {state.directories[0], DirectoryId()};
      state.isr = isr;
      state.min_isr = 2;
      state.partition_epoch = PartitionEpoch(state.partition_epoch.value() + 1);
      f.broker.commit(
          {controller::PartitionRecord{{f.broker.topic("t2").id, PartitionIndex(i)}, state}});
    }
  };
  set_isr({NodeId(1), NodeId(2)});  // node 2 never acknowledges anything
  for (auto& partition : f.source.topics["t2"].partitions) {
    for (int i = 0; i < 7; ++i) partition.append({.value_bytes = 1'000'000});
  }
  f.pass(std::chrono::milliseconds(500));
  f.at_source().append();
  f.pass(std::chrono::milliseconds(500));
  REQUIRE(f.end() == Offset(0));
  set_isr({NodeId(1)});
  f.pass();
  f.require_equal();
}

TEST_CASE("mirror: fetches wait longer for a source that reads slowly") {
  MirrorFixture f(1);
  f.source.read_ms = 700;
  f.source.fetch_bytes_max = 1;
  for (int i = 0; i < 50; ++i) f.at_source().append();
  f.create();
  f.pass(std::chrono::seconds(3));
  f.require_equal();
}

}  // namespace
}  // namespace millrace::broker
