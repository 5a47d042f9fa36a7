#include "tests/support/catch.h"
#include "tests/unit/broker/partition/replica_group.h"

namespace millrace::broker {
namespace {

TEST_CASE("held appends: a leader stores nothing while it waits for the renewal of its lease") {
  ReplicaGroup group;
  group.set_lease(kOne, {.is_expired = true, .awaits_renewal = true});
  const auto first = group.append("a", 1);
  const auto second = group.append("b");
  group.pass(kLeaseRenewalTime);
  REQUIRE(group.answers.empty());
  REQUIRE(group.values(kOne).empty());
  const bool is_renewed = GENERATE(false, true);
  group.set_lease(kOne, {.is_expired = !is_renewed});
  REQUIRE(group.answers.size() == 2);
  REQUIRE(group.is_acked(first) == is_renewed);
  REQUIRE(group.is_acked(second) == is_renewed);
  REQUIRE(group.values(kOne) == (is_renewed ? "ab" : ""));
}

TEST_CASE("held appends: a leader that learns of its successor rejects them") {
  ReplicaGroup group;
  group.set_lease(kOne, {.is_expired = true, .awaits_renewal = true});
  const auto held = group.append("a");
  group.elect(kTwo);
  group.settle();
  REQUIRE_SAME_CODE(group.answers.at(held).error->code, ErrorCode::kNotLeaderOrFollower);
  REQUIRE(group.values(kTwo).empty());
}

TEST_CASE("held appends: the new leader accepts a batch that arrives during the hand-over") {
  ReplicaGroup group;
  group.settle();
  group.slow_links = {kTwo};
  group.append("a", 1);
  group.settle();
  group.elect(kTwo);
  const auto early = group.append_at(kTwo, "b");
  group.settle();
  REQUIRE_FALSE(group.answers.contains(early));
  group.slow_links = {};
  group.pass(std::chrono::milliseconds(200));
  REQUIRE(group.is_acked(early));
  REQUIRE(group.values(kTwo) == "ab");
}

}  // namespace
}  // namespace millrace::broker
