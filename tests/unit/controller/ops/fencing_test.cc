#include "controller/ops/fencing.h"

#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {

TEST_CASE("several die in one transaction, and nobody of them leads") {
  const auto image = ThreeBrokers::image(3);
  const auto records = fence(*image, {NodeId(1), NodeId(2)});
  const auto after = apply_records(*image, records).value();
  for (std::int32_t i = 0; i < 3; ++i) {
    REQUIRE(after->partition(partition(i))->leader == NodeId(3));
    REQUIRE(after->partition(partition(i))->isr == nodes({3}));
  }
  REQUIRE(alive_in(*after) == std::set<NodeId>{NodeId(3)});
}

TEST_CASE("unfencing changes only what nobody else leads") {
  const auto image = ThreeBrokers::image(3);
  const auto alone =
      apply_records(*image, fence(*image, {NodeId(1), NodeId(2), NodeId(3)})).value();
  const auto records = unfence(*alone, NodeId(2));
  REQUIRE(records.size() == 2);  // itself, and the partitions, which nobody leads
  REQUIRE(apply_records(*alone, records).value()->partition(partition(1))->leader == NodeId(2));
  REQUIRE(unfence(*image, NodeId(2)).size() == 1);
}

TEST_CASE("a restart changes what the broker held, and nothing else") {
  const auto image = ThreeBrokers::image(3);
  REQUIRE(restarted(*image, broker(4), {}, {}).empty());
  const auto records = restarted(*image, broker(1, 1), {}, {NodeId(2)});
  REQUIRE(records.size() == 1);
  REQUIRE(std::get<LeadershipRecord>(records.front()).changes.size() == 3);
  const auto led = restarted(*image, broker(1, 1), {}, {});
  REQUIRE(std::get<LeadershipRecord>(led.front()).changes.size() == 1);
  const auto fenced = apply_records(*image, fence(*image, {NodeId(1)})).value();
  REQUIRE(restarted(*fenced, broker(1, 1), {}, {}).empty());
  REQUIRE(restarted(*fenced, broker(1, 1), {partition(0)}, {}).empty());  // out of the ISR already
}

TEST_CASE("only so many leaderships go back at a time, and only to the steady") {
  constexpr auto kPartitions = static_cast<std::int32_t>(3 * (kPreferredElectionsMax + 5));
  const auto image = ThreeBrokers::image(kPartitions);
  const auto moved = apply_records(*image, fence(*image, {NodeId(1)})).value();
  REQUIRE(
      elect_preferred_leaders(*moved, {NodeId(1), NodeId(2), NodeId(3)}).empty());  // not in sync
  MetadataTransaction joined;
  for (std::int32_t i = 0; i < kPartitions; ++i) {
    auto state = *moved->partition(partition(i));
    state.isr = state.replicas;
    joined.push_back(PartitionRecord{partition(i), state});
  }
  const auto back = apply_records(*moved, joined).value();
  REQUIRE(elect_preferred_leaders(*back, {NodeId(2), NodeId(3)}).empty());
  const auto records = elect_preferred_leaders(*back, {NodeId(1)});
  REQUIRE(records.size() == 1);
  REQUIRE(std::get<LeadershipRecord>(records.front()).changes.size() == kPreferredElectionsMax);
  const auto first = apply_records(*back, records).value();
  REQUIRE(first->partition(partition(0))->leader == NodeId(1));
  REQUIRE(std::get<LeadershipRecord>(elect_preferred_leaders(*first, {NodeId(1)}).front())
              .changes.size() == 5);
}

TEST_CASE("leaderships return in small batches, with short pauses between them") {
  constexpr auto kBatch = static_cast<std::int32_t>(kPreferredElectionsMax);
  ThreeBrokers cluster({}, 3 * (2 * kBatch + 5), 3);  // a restarted replica stays in the ISR
  const auto led_by_first = [&] {
    const auto& partitions = cluster.controller.committed()->topic(kTopic)->partitions;
    return std::count_if(partitions.begin(), partitions.end(),
                         [](const Partition& each) { return each.leader == NodeId(1); });
  };
  cluster.restart(1, 1);
  while (led_by_first() == 0) cluster.pass(std::chrono::milliseconds(500), {1, 2, 3});
  for (const std::int32_t returned : {kBatch, 2 * kBatch}) {
    REQUIRE(led_by_first() == returned);
    REQUIRE(cluster.controller.next_deadline() == cluster.now + kPreferredElectionPause);
    cluster.now += kPreferredElectionPause;
    cluster.tick();
  }
  REQUIRE(led_by_first() == 2 * kBatch + 5);
  REQUIRE(cluster.controller.next_deadline() > cluster.now + kPreferredElectionPause);
}

TEST_CASE("handing over ends with the fence") {
  const auto image = ThreeBrokers::image(3);
  const auto records = hand_over(*image, NodeId(1));
  REQUIRE(std::get<BrokerFenceRecord>(records.back()).id == NodeId(1));
  REQUIRE(apply_records(*image, records).value()->partition(partition(0))->leader == NodeId(2));
}

}  // namespace millrace::controller
