#include "tests/support/catch.h"
#include "tests/unit/broker/partition/replica_group.h"

/// A leader that cannot reach the controller: another replica may lead by then, or this one may be
/// the last that is left.
namespace millrace::broker {
namespace {

const std::optional<Error>& answer_to(ReplicaGroup& group, std::int16_t acks) {
  const auto token = group.append_at(kOne, "x", acks);
  group.settle();
  return group.answers.at(token).error;
}

const PartitionFetchResult& read_from(ReplicaGroup& group, Offset from) {
  group.fetched.clear();
  group.fetch(from, kOne);
  group.settle();
  return group.fetched.at(0);
}

}  // namespace

TEST_CASE("an isolated leader takes no records, and serves those that are committed") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  group.set_lease(kOne, {.is_expired = true});
  for (const std::int16_t acks : {std::int16_t{-1}, std::int16_t{1}})
    REQUIRE_SAME_CODE(answer_to(group, acks)->code, ErrorCode::kNotLeaderOrFollower);
  REQUIRE_FALSE(read_from(group, Offset(0)).error);
  REQUIRE_FALSE(group.fetched.at(0).records.empty());
  // Only the next leader knows whether more records follow.
  REQUIRE_SAME_CODE(read_from(group, Offset(1)).error->code, ErrorCode::kNotLeaderOrFollower);

  group.set_lease(kOne, {});
  REQUIRE_FALSE(answer_to(group, -1));
  REQUIRE(group.values(kOne) == "ax");
}

TEST_CASE("a leader that may be replaced does not deny an epoch that a client has read") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  const EpochEndRequest later{
      {}, 0, ReplicaGroup::id(), kNoLeaderEpoch, LeaderEpoch(group.role.leader_epoch.value() + 1)};
  REQUIRE_FALSE(group.partition(kOne).end_of_epoch(later).error);
  if (GENERATE(false, true)) {
    group.set_lease(kOne, {.is_expired = true});
  } else {
    group.set_connected(kOne, kTwo, false);
  }
  REQUIRE_SAME_CODE(group.partition(kOne).end_of_epoch(later).error->code,
                    ErrorCode::kUnknownLeaderEpoch);
}

TEST_CASE("a leader that may be replaced reports a failed condition as a leader change") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  group.conditions = std::make_shared<const BatchConditions>(
      BatchConditions{.keys = {}, .expected_offsets = {{0, Offset(0)}}});
  REQUIRE_SAME_CODE(answer_to(group, -1)->code, ErrorCode::kInvalidRecord);
  group.set_connected(kOne, kTwo, false);
  REQUIRE_SAME_CODE(answer_to(group, -1)->code, ErrorCode::kNotLeaderOrFollower);
  REQUIRE(group.answers.rbegin()->second.condition_result == ConditionResult::kNone);
  REQUIRE(group.values(kOne) == "a");
}

TEST_CASE("an isolated leader keeps serving partitions that no other replica can lead") {
  ReplicaGroup group(3, 1);
  group.stop(kTwo, false);
  group.stop(kThree, false);
  group.role.isr = {kOne};
  group.elect(kOne);
  group.settle();
  group.set_lease(kOne, {.is_expired = true});
  REQUIRE_FALSE(answer_to(group, -1));
  REQUIRE_FALSE(read_from(group, Offset(1)).error);
}

TEST_CASE("a leader without the controller serves only while its whole ISR confirms it") {
  ReplicaGroup group;
  group.set_lease(kOne, {.is_expired = true, .confirming = {kTwo}});
  REQUIRE(answer_to(group, 1));
  group.set_lease(kOne, {.is_expired = true, .confirming = {kTwo, kThree}});
  REQUIRE_FALSE(answer_to(group, 1));
}

TEST_CASE("a leader stops acknowledging if its followers could commit without it") {
  ReplicaGroup group;
  group.set_lease(kOne, {.unreachable = {kTwo}});
  REQUIRE_FALSE(answer_to(group, 1));
  group.set_lease(kOne, {.unreachable = {kTwo, kThree}});
  REQUIRE(answer_to(group, 1));
}

TEST_CASE("a leader also stops if it has already removed one of its unreachable followers") {
  ReplicaGroup group;
  group.set_connected(kOne, kThree, false);
  group.append("a");
  group.pass(std::chrono::seconds(2));
  REQUIRE(group.role.isr.size() == 2);
  group.set_lease(kOne, {.unreachable = {kTwo}});
  REQUIRE_FALSE(answer_to(group, 1));
  group.set_lease(kOne, {.unreachable = {kTwo, kThree}});
  REQUIRE(answer_to(group, 1));
}

TEST_CASE("a leader that is cut off keeps its followers in the ISR while it may be replaced") {
  ReplicaGroup group;
  for (const NodeId follower : {kTwo, kThree}) group.set_connected(kOne, follower, false);
  group.append("a");
  group.set_lease(kOne, {.unreachable = {kTwo, kThree}});
  group.pass(std::chrono::seconds(14));
  REQUIRE(group.role.isr.size() == 3);
  group.pass(std::chrono::seconds(3));
  REQUIRE(group.role.isr.size() == 1);
}

TEST_CASE("the end of the lease fails waiting appends, those with acks=all after a grace time") {
  ReplicaGroup group;
  group.slow_disks = {kOne};
  const auto one = group.append("a", 1);
  const auto all = group.append("b");
  group.settle();
  group.set_lease(kOne, {.is_expired = true});
  REQUIRE_SAME_CODE(group.answers.at(one).error->code, ErrorCode::kNotLeaderOrFollower);
  group.pass(kLeaseGraceTime - std::chrono::milliseconds(100));
  REQUIRE_FALSE(group.answers.contains(all));
  group.pass(std::chrono::milliseconds(200));
  REQUIRE_SAME_CODE(group.answers.at(all).error->code, ErrorCode::kNotLeaderOrFollower);
}

}  // namespace millrace::broker
