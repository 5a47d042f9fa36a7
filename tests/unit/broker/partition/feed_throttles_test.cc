#include "broker/partition/feed_throttles.h"

#include "tests/support/catch.h"
#include "tests/unit/broker/partition/replica_group.h"

namespace millrace::broker {
namespace {

using namespace std::chrono_literals;

ThrottlePlan plan_for(NodeId follower, double bytes_per_second) {
  const ThrottleGroup group{follower, true, false};
  return {{{group, bytes_per_second}}, {{{ReplicaGroup::id(), follower}, group}}};
}

/// Node 3 lacks 100 batches of about 1,000 bytes, and has just started.
void start_catching_up(ReplicaGroup& group) {
  group.stop(kThree, false);
  for (int i = 0; i < 100; ++i) group.append(std::string(930, 'x'));
  group.pass(20s);
  REQUIRE(group.role.isr.size() == 2);
  group.set_throttles(kOne, plan_for(kThree, 10'000));
  group.start(kThree);
}

TEST_CASE("throttles: a replica catches up at its rate, from the page cache or from the disk") {
  ReplicaGroup group;
  group.disk(kOne).has_page_cache = GENERATE(true, false);
  start_catching_up(group);
  group.pass(5s);
  REQUIRE(group.values(kThree).size() >= 47);
  REQUIRE(group.values(kThree).size() <= 55);
  group.pass(6s);
  REQUIRE(group.values(kThree).size() == 100);
}

TEST_CASE("throttles: a waiting replica continues at once when its throttle is removed") {
  ReplicaGroup group;
  start_catching_up(group);
  group.pass(1s);
  group.set_throttles(kOne, {});
  group.settle();
  REQUIRE(group.values(kThree).size() == 100);
}

TEST_CASE("throttles: an in-sync replica is never throttled") {
  ReplicaGroup group;
  group.set_throttles(kOne, plan_for(kThree, 1));
  for (int i = 0; i < 10; ++i) {
    const auto token = group.append(std::string(1'000, 'x'));
    group.settle();
    REQUIRE(group.is_acked(token));
  }
}

}  // namespace
}  // namespace millrace::broker
