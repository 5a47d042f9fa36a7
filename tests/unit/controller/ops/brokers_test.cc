#include <algorithm>

#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {

TEST_CASE("a registration ends what the old incarnation led") {
  ThreeBrokers f;
  const auto result = f.run(RegisterBroker{kCluster, broker(1, 1)});  // not heard of: it restarted
  REQUIRE(!result.error);
  REQUIRE(f.entries == 1);
  REQUIRE(f.fenced(1));
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(f.state(0).isr == nodes({1, 2, 3}));  // nobody was heard of yet
  REQUIRE(f.controller.committed()->broker(NodeId(1))->peer->port == 9093);
  // Its answer was lost: the same again changes nothing.
  REQUIRE(f.run(RegisterBroker{kCluster, broker(1, 1)}).broker_epoch == result.broker_epoch);
  REQUIRE(f.entries == 1);
  require_refused(f.run(UnfenceBroker{NodeId(1), broker(1).incarnation}),
                  ErrorCode::kInvalidRequest, "register it again");
}

TEST_CASE("registrations that cannot be true are refused in a sentence") {
  ThreeBrokers f;
  require_refused(f.run(RegisterBroker{Uuid({8}), broker(1, 1)}), ErrorCode::kInvalidRequest,
                  "point it at its own cluster");
  auto twin = broker(4);
  twin.directory = directory(2);
  require_refused(f.run(RegisterBroker{kCluster, twin}), ErrorCode::kAlreadyExists,
                  "belongs to node 2");
  auto newer = broker(4);
  newer.versions = {3, 4};
  require_refused(f.run(RegisterBroker{kCluster, newer}), ErrorCode::kUnsupportedVersion,
                  "supports millrace.version 3 to 4, the cluster is at 2");
  newer.versions = {3, 2};
  require_refused(f.run(RegisterBroker{kCluster, newer}), ErrorCode::kInvalidRequest, "3 to 2");
  auto negative = broker(-1);
  require_refused(f.run(RegisterBroker{kCluster, negative}), ErrorCode::kInvalidRequest, "-1");
  auto talkative = broker(4);
  talkative.rack = std::string(256, 'x');
  require_refused(f.run(RegisterBroker{kCluster, talkative}), ErrorCode::kInvalidRequest,
                  "broker.rack of node 4 has 256 bytes; at most 255 are allowed");
  f.beat(2);
  auto elsewhere = broker(2, 1);
  elsewhere.directory = directory(60);
  require_refused(f.run(RegisterBroker{kCluster, elsewhere}), ErrorCode::kAlreadyExists,
                  "stop it, or give this one another node.id");
  f.pass(kSession, {1, 3});
  REQUIRE(!f.run(RegisterBroker{kCluster, elsewhere}).error);
}

TEST_CASE("the next process on the same directory need not wait for the session of the last") {
  ThreeBrokers f;
  f.beat(2);
  REQUIRE(!f.run(RegisterBroker{kCluster, broker(2, 1)}).error);
  REQUIRE(f.controller.committed()->broker(NodeId(2))->fenced);
}

TEST_CASE("a record that could not be applied is never made of a registration") {
  ThreeBrokers f;
  auto odd = broker(4);
  odd.since = Offset(5);
  REQUIRE(!f.run(RegisterBroker{kCluster, odd}).error);
}

TEST_CASE("what a broker lost it is not in sync with") {
  ThreeBrokers f;
  f.run(RegisterBroker{kCluster, broker(1, 1), {partition(0), partition(77)}});
  REQUIRE(f.state(0).isr == nodes({2, 3}));
  f.pass(kSession, {2});
  REQUIRE(f.state(0).isr == nodes({2}));
  REQUIRE(!f.run(RegisterBroker{kCluster, broker(2, 1), {partition(0)}}).error);
  REQUIRE(f.state(0).isr.empty());
  f.unfence(2, 1);
  REQUIRE(f.state(0).leader == kNoNode);
  REQUIRE(f.state(1).leader == NodeId(2));
}

TEST_CASE("what a broker lost it is not eligible for") {
  ThreeBrokers f({}, 1, 2);
  f.pass(kSession, {2});
  REQUIRE(f.state(0).isr == nodes({2}));
  REQUIRE(f.state(0).elr == nodes({1, 3}));
  f.run(RegisterBroker{kCluster, broker(1, 1), {partition(0)}});
  REQUIRE(f.state(0).elr == nodes({3}));
  f.run(RegisterBroker{kCluster, broker(2, 1), {partition(0)}});
  REQUIRE(f.state(0).isr.empty());
  REQUIRE(f.state(0).elr == nodes({3}));
  f.unfence(1, 1);
  f.unfence(2, 1);
  REQUIRE(f.state(0).leader == kNoNode);
  f.unfence(3);
  REQUIRE(f.state(0).leader == NodeId(3));
  REQUIRE(f.state(0).isr == nodes({3}));
  REQUIRE(f.state(0).elr.empty());
}

TEST_CASE("who restarts leaves the ISR only where enough others serve") {
  struct Row {
    std::int32_t min_isr;
    std::vector<std::int32_t> heard;
    std::vector<NodeId> isr;  // afterwards
  };
  const Row rows[] = {
      {1, {}, nodes({1, 2, 3})},  {1, {2}, nodes({2, 3})},    {2, {2}, nodes({1, 2, 3})},
      {2, {2, 3}, nodes({2, 3})}, {2, {1}, nodes({1, 2, 3})}, {3, {2, 3}, nodes({1, 2, 3})},
  };
  for (const auto& row : rows) {
    INFO("min isr " << row.min_isr << ", " << row.heard.size() << " heard");
    ThreeBrokers f({}, 1, row.min_isr);
    for (const auto number : row.heard) f.beat(number);
    REQUIRE(!f.run(RegisterBroker{kCluster, broker(1, 1)}).error);
    REQUIRE(f.state(0).isr == row.isr);
    REQUIRE(f.state(0).elr.empty());
    REQUIRE(f.state(0).leader == NodeId(2));
  }
}

TEST_CASE("after a power cut of all any two that return take writes") {
  for (const auto& back : {std::pair{1, 2}, std::pair{2, 1}, std::pair{2, 3}, std::pair{3, 1}}) {
    INFO(back.first << ", then " << back.second);
    ThreeBrokers f({}, 3, 2);  // a new leader of the quorum, which has heard of nobody
    f.restart(back.first, 1);
    f.pass(kSession, {back.first});
    f.restart(back.second, 1);
    for (std::int32_t i = 0; i < 3; ++i) {
      const auto& state = f.state(i);
      INFO("partition " << i << " led by " << state.leader.value());
      REQUIRE(state.leader != kNoNode);
      REQUIRE(!f.fenced(state.leader.value()));
      const auto epoch = [&](std::int32_t number) {
        return f.controller.committed()->broker(NodeId(number))->epoch;
      };
      const AlterPartitions both{
          state.leader,
          epoch(state.leader.value()),
          {{partition(i),
            state.leader_epoch,
            state.partition_epoch,
            {{NodeId(back.first), epoch(back.first)}, {NodeId(back.second), epoch(back.second)}}}}};
      REQUIRE(!f.run(both).isr_outcomes.at(0).error);
      REQUIRE(f.state(i).isr.size() == 2);
    }
  }
}

TEST_CASE("another directory has nothing of what the old one had") {
  ThreeBrokers f;
  auto moved = broker(1, 1);
  moved.directory = directory(50);
  f.run(RegisterBroker{kCluster, moved});
  for (std::int32_t i = 0; i < 3; ++i) {
    const auto& state = f.state(i);
    REQUIRE(std::count(state.isr.begin(), state.isr.end(), NodeId(1)) == 0);
    REQUIRE(std::count(state.directories.begin(), state.directories.end(), directory(50)) == 1);
  }
}

TEST_CASE("brokers are unregistered when they are stopped and hold nothing") {
  ThreeBrokers f;
  require_refused(f.run(UnregisterBroker{NodeId(1)}), ErrorCode::kInvalidRequest, "stop it first");
  f.pass(kSession, {2, 3});
  require_refused(f.run(UnregisterBroker{NodeId(1)}), ErrorCode::kInvalidRequest,
                  "holds replicas of 3 partitions; move them");
  f.run(DeleteTopics{{{"t", {}}}});
  REQUIRE(!f.run(UnregisterBroker{NodeId(1)}).error);
  REQUIRE(f.controller.committed()->broker(NodeId(1)) == nullptr);
  require_refused(f.run(UnregisterBroker{NodeId(1)}), ErrorCode::kNotFound, "no broker 1");
  require_refused(f.run(BrokerHeartbeat{NodeId(1), BrokerEpoch(0), Offset(0)}),
                  ErrorCode::kInvalidRequest, "register it again");
}

TEST_CASE("a fenced broker that lives is not unregistered") {
  ThreeBrokers f;
  f.run(DeleteTopics{{{"t", {}}}});
  REQUIRE(!f.run(RegisterBroker{kCluster, broker(1, 1)}).error);
  REQUIRE(f.fenced(1));
  f.pass(kSession * 2, {1, 2, 3});  // it recovers, for longer than a session
  require_refused(f.run(UnregisterBroker{NodeId(1)}), ErrorCode::kInvalidRequest,
                  "broker 1 is fenced, but alive");
  f.pass(kSession, {2, 3});
  REQUIRE(!f.run(UnregisterBroker{NodeId(1)}).error);
}

TEST_CASE("a broker that has stopped, or died for certain, is unregistered at once") {
  ThreeBrokers f;
  f.run(DeleteTopics{{{"t", {}}}});
  f.beat(1);
  REQUIRE(f.beat(1, true).may_shut_down);
  REQUIRE(!f.run(UnregisterBroker{NodeId(1)}).error);
  f.beat(2);
  REQUIRE(f.run(ReportBrokerDeath{NodeId(2), broker(2).incarnation}).is_fenced);
  REQUIRE(!f.run(UnregisterBroker{NodeId(2)}).error);
  // Dead while it recovered.
  REQUIRE(!f.run(RegisterBroker{kCluster, broker(3, 1)}).error);
  f.run(ReportBrokerDeath{NodeId(3), broker(3).incarnation});
  require_refused(f.run(UnregisterBroker{NodeId(3)}), ErrorCode::kInvalidRequest, "but alive");
  f.run(ReportBrokerDeath{NodeId(3), broker(3, 1).incarnation});
  REQUIRE(!f.run(UnregisterBroker{NodeId(3)}).error);
}

TEST_CASE("a death that is not acted upon proves nothing") {
  Settings off;
  REQUIRE_OK(off.set("millrace.fast.fence.enable", "false"));
  ThreeBrokers f(off);
  f.run(DeleteTopics{{{"t", {}}}});
  REQUIRE(!f.run(RegisterBroker{kCluster, broker(1, 1)}).error);
  f.run(ReportBrokerDeath{NodeId(1), broker(1, 1).incarnation});
  require_refused(f.run(UnregisterBroker{NodeId(1)}), ErrorCode::kInvalidRequest, "but alive");
}

TEST_CASE("a cluster is formed with the version that its log needs") {
  Controller controller(MetadataImage::empty(), Settings(), Random(1));
  controller.become_active({});
  controller.step(1, {FormCluster{kCluster}}, {});
  REQUIRE(controller.speculative()->features().at("millrace.version") == kOwnVersions.max);
  const auto again = controller.step(2, {UpdateFeatures{{{"millrace.version", 2}}}}, {});
  REQUIRE(!again.append.has_value());
}

}  // namespace millrace::controller
