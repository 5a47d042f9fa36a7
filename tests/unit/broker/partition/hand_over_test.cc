#include "tests/support/catch.h"
#include "tests/unit/broker/partition/replica_group.h"

/// A planned change of leader: the records that the old leader has acknowledged with acks=1 reach
/// the new leader before its leadership begins.
namespace millrace::broker {
namespace {

using std::chrono::milliseconds;

/// Node 1 has acknowledged a record that is still in flight to the followers.
struct Unreplicated : ReplicaGroup {
  Unreplicated() {
    append("a");
    settle();
    slow_links = {kTwo, kThree};
    const auto token = append("b", 1);
    settle();
    REQUIRE(is_acked(token));
    REQUIRE(values(kTwo) == "a");
  }

  void require_refused(NodeId node) {
    const auto token = append_at(node, "x", 1);
    settle();
    REQUIRE_SAME_CODE(answers.at(token).error->code, ErrorCode::kNotLeaderOrFollower);
  }
  void require_acked(const std::string& value) {
    const auto token = append(value);
    pass(milliseconds(200));
    REQUIRE(is_acked(token));
  }
};

TEST_CASE("a new leader has what acks=1 has acknowledged, and the old one rejects appends") {
  Unreplicated group;
  group.elect(kTwo);
  group.settle();
  group.require_refused(kOne);
  REQUIRE_FALSE(group.replica(kTwo).is_leader());
  group.slow_links = {kThree};
  group.settle();
  REQUIRE(group.replica(kTwo).is_leader());
  REQUIRE_FALSE(group.replica(kOne).is_leader());
  group.slow_links.clear();
  group.require_acked("c");
  for (const NodeId node : {kOne, kTwo, kThree}) REQUIRE(group.values(node) == "abc");
}

TEST_CASE("a new leader does not wait for an old one that is silent or out of reach") {
  Unreplicated group;
  group.elect(kTwo);
  SECTION("silent") {
    group.pass(milliseconds(400));
    REQUIRE_FALSE(group.replica(kTwo).is_leader());
    group.pass(milliseconds(150));
  }
  SECTION("out of reach") {
    group.set_connected(kOne, kTwo, false);
  }
  group.slow_links.clear();
  REQUIRE(group.replica(kTwo).is_leader());
  group.set_connected(kOne, kTwo, true);
  group.require_acked("c");
  for (const NodeId node : {kOne, kTwo, kThree}) REQUIRE(group.values(node) == "ac");
}

TEST_CASE("a replica that is reassigned hands over before it is removed") {
  Unreplicated group;
  group.role.replicas = group.role.isr = {kTwo, kThree};
  group.elect(kTwo);
  group.pass(milliseconds(100));
  REQUIRE(group.has_replica(kOne));
  // The replica may return empty before a response arrives, so its old log must not count.
  group.on_message = [](NodeId, NodeId to, const ReplicaMessage& message) {
    REQUIRE_FALSE((to == kOne && std::holds_alternative<AttachResponse>(message)));
    return true;
  };
  group.slow_links.clear();
  group.pass(milliseconds(100));
  REQUIRE_FALSE(group.has_replica(kOne));
  group.require_acked("c");
  for (const NodeId node : {kTwo, kThree}) REQUIRE(group.values(node) == "abc");
}

TEST_CASE("a replica that is assigned again while it leaves gets a new directory") {
  Unreplicated group;
  const auto replicas = group.role.replicas;
  group.role.replicas = group.role.isr = {kTwo, kThree};
  group.elect(kTwo);
  group.role.replicas = replicas;
  group.publish_to(kOne, {}, false);
  REQUIRE(group.has_replica(kOne));
  group.slow_links.clear();
  group.pass(milliseconds(100));
  REQUIRE_FALSE(group.has_replica(kOne));
  REQUIRE(group.values(kTwo) == "ab");
}

TEST_CASE("a leader that stops knows when its followers have everything") {
  Unreplicated group;
  REQUIRE(group.partition(kOne).awaits_followers());
  group.slow_links.clear();
  group.settle();
  REQUIRE_FALSE(group.partition(kOne).awaits_followers());
  group.slow_links = {kTwo};
  group.append("c", 1);
  group.settle();
  group.set_connected(kOne, kTwo, false);
  REQUIRE_FALSE(group.partition(kOne).awaits_followers());  // no follower is attached
}

TEST_CASE("a second change of leader waits for one that is in progress") {
  Unreplicated group;
  group.elect(kTwo);
  group.elect(kThree);
  group.slow_links.clear();
  group.pass(milliseconds(600));
  REQUIRE(group.replica(kThree).is_leader());
  group.require_acked("c");
  for (const NodeId node : {kOne, kTwo, kThree}) REQUIRE(group.values(node) == "abc");
}

TEST_CASE("a leader that is elected again while it hands over leads again afterwards") {
  Unreplicated group;
  group.elect(kTwo);
  group.elect(kOne);
  group.slow_links.clear();
  group.pass(milliseconds(200));
  REQUIRE(group.replica(kOne).is_leader());
  group.require_acked("c");
  for (const NodeId node : {kOne, kTwo, kThree}) REQUIRE(group.values(node) == "abc");
}

}  // namespace
}  // namespace millrace::broker
