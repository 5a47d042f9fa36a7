#include "controller/metadata/broker_flags.h"
#include "controller/metadata/codec.h"
#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

std::map<std::int32_t, int> leaderships(const ThreeBrokers& f, std::string_view topic = "t") {
  std::map<std::int32_t, int> counts;
  for (const auto& state : f.controller.committed()->topic(topic)->partitions)
    ++counts[state.leader.value()];
  return counts;
}

std::optional<Error> set_on_broker(ThreeBrokers& f, const std::string& broker,
                                   std::string_view name, const std::string& value) {
  const ConfigChange change{std::string(name), ConfigOperation::kSet, value};
  return f.run(AlterConfigs{{{ConfigResource::kBroker, broker, {change}}}}).items.at(0).error;
}

std::optional<Error> create_six(ThreeBrokers& f, const std::string& name, std::int16_t factor) {
  return f.run(CreateTopics{{{name, 6, factor, {}, {}}}}).items.at(0).error;
}

void report_unreachable(ThreeBrokers& f, std::int32_t number, std::vector<NodeId> unreachable) {
  BrokerHeartbeat heartbeat{NodeId(number), f.controller.committed()->broker(NodeId(number))->epoch,
                            Offset(0)};
  heartbeat.unreachable = std::move(unreachable);
  f.run(heartbeat);
}

using Leaderships = std::map<std::int32_t, int>;

TEST_CASE("the survivors share the leaderships of a lost broker") {
  ThreeBrokers f({}, 60, 2);
  f.pass(2 * kSession, {1, 2});
  REQUIRE(leaderships(f) == Leaderships{{1, 30}, {2, 30}});
}

TEST_CASE("a demoted broker leads only where no other can, until it is promoted") {
  ThreeBrokers f({}, 6, 1, kZoneFaultsVersion);
  REQUIRE_FALSE(set_on_broker(f, "1", kDemotedSetting, "true"));
  f.pass(2 * kSteadyAfter, {1, 2, 3});
  REQUIRE(leaderships(f) == Leaderships{{2, 3}, {3, 3}});
  REQUIRE(f.state(0).isr.size() == 3);
  REQUIRE(f.run(ElectLeaders{{{"t", PartitionIndex(0)}}}).items.at(0).error);
  REQUIRE_FALSE(create_six(f, "new", 3));
  REQUIRE(leaderships(f, "new") == Leaderships{{2, 3}, {3, 3}});
  SECTION("the others fail") {
    f.pass(2 * kSession, {1, 2});
    REQUIRE(leaderships(f) == Leaderships{{2, 6}});
    f.pass(2 * kSession, {1});
    REQUIRE(leaderships(f) == Leaderships{{1, 6}});
  }
  SECTION("it restarts") {
    f.restart(1, 1);
    REQUIRE(is_demoted(*f.controller.committed(), NodeId(1)));
  }
  SECTION("a request replaces all its other settings") {
    REQUIRE_FALSE(
        f.run(AlterConfigs{{{ConfigResource::kBroker, "1", {}}}, true}).items.at(0).error);
    REQUIRE(is_demoted(*f.controller.committed(), NodeId(1)));
  }
  SECTION("it is promoted") {
    REQUIRE_FALSE(set_on_broker(f, "1", kDemotedSetting, "false"));
    f.pass(kSteadyAfter, {1, 2, 3});
    REQUIRE(leaderships(f) == Leaderships{{1, 2}, {2, 2}, {3, 2}});
  }
}

TEST_CASE("demoting needs one broker, and version 5") {
  ThreeBrokers current({}, 3, 1, kZoneFaultsVersion);
  REQUIRE(set_on_broker(current, "", kDemotedSetting, "true"));
  ThreeBrokers old({}, 3, 1, kZoneFaultsVersion - 1);
  REQUIRE(set_on_broker(old, "1", kDemotedSetting, "true"));
  REQUIRE_FALSE(Settings().set(kDemotedSetting, "true"));
}

TEST_CASE("leadership stays where it is without auto.leader.rebalance.enable") {
  Settings settings;
  REQUIRE(settings.set("auto.leader.rebalance.enable", "false"));
  ThreeBrokers f(settings, 3, 1, kZoneFaultsVersion);
  for (const char* is_demoted : {"true", "false"}) {
    REQUIRE_FALSE(set_on_broker(f, "1", kDemotedSetting, is_demoted));
    f.pass(2 * kSteadyAfter, {1, 2, 3});
    REQUIRE(f.state(0).leader == NodeId(2));
  }
}

TEST_CASE("a cordoned broker gets no new replicas, except those that groups need") {
  ThreeBrokers f({}, 3, 1, kZoneFaultsVersion);
  REQUIRE_FALSE(set_on_broker(f, "1", kCordonedSetting, "*"));
  REQUIRE(create_six(f, "three", 3));
  REQUIRE_FALSE(create_six(f, "__consumer_offsets", 3));
  REQUIRE_FALSE(create_six(f, "two", 2));
  for (const auto& state : f.controller.committed()->topic("two")->partitions)
    REQUIRE(std::ranges::count(state.replicas, NodeId(1)) == 0);
  const auto moved = f.run(MovePartitions{
      {{"two", PartitionIndex(0), nodes({1, 2})}, {"t", PartitionIndex(0), nodes({2, 1})}}});
  REQUIRE(moved.items.at(0).error);
  REQUIRE_FALSE(moved.items.at(1).error);
}

TEST_CASE("a leader that reaches no follower is replaced if they reach each other") {
  ThreeBrokers f({}, 3, 2, kZoneFaultsVersion);
  report_unreachable(f, 2, nodes({3}));
  f.beat(3);
  report_unreachable(f, 1, nodes({2, 3}));
  REQUIRE(f.state(0).leader == NodeId(1));
  f.beat(2);
  report_unreachable(f, 1, nodes({2}));
  REQUIRE(f.state(0).leader == NodeId(1));
  report_unreachable(f, 1, nodes({2, 3}));
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(f.state(0).isr == nodes({2, 3}));
}

TEST_CASE("a cluster gets a history id once it is at version 5") {
  const std::int16_t version = GENERATE(4, 5);
  ThreeBrokers f({}, 3, 1, version);
  f.pass(kSession, {1, 2, 3});
  REQUIRE(f.controller.committed()->history_id().is_zero() == (version == 4));
}

}  // namespace

}  // namespace millrace::controller
