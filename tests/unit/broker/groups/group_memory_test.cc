#include "broker/limits.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/groups/group_fixture.h"

namespace millrace::broker {
namespace {

TEST_CASE("group memory: a flood of groups is refused, and existing groups go on") {
  Fixture f(1, {{"millrace.groups.bytes", "1048576"}});
  REQUIRE(f.commit(1) == kafka::KafkaError::kNone);
  const auto commit_in = [&](int group) {
    kafka::OffsetCommitRequest request;
    request.group_id = std::to_string(group);
    request.topics = {
        {"orders",
         {},
         {{PartitionIndex(1), Offset(0), kNoLeaderEpoch, std::string(4'000, 'm'), {}}},
         {}}};
    return f.broker.ask<kafka::OffsetCommitResponse>(kCommitVersion, request)
        .topics.at(0)
        .partitions.at(0)
        .error_code;
  };
  int groups = 0;
  while (groups < 1'000 && commit_in(groups) == kafka::KafkaError::kNone) ++groups;
  REQUIRE((groups > 100 && groups < 200));
  f.broker.pass(2 * kLagInterval);
  REQUIRE(commit_in(groups) == kafka::KafkaError::kCoordinatorNotAvailable);
  REQUIRE(f.broker.warnings.back().message.ends_with("millrace.groups.bytes"));
  REQUIRE(f.commit(2) == kafka::KafkaError::kNone);
  Member member(f.broker);
  enter(f, member);

  kafka::DeleteGroupsRequest deletion;
  deletion.groups_names = {"0", "1"};
  f.broker.ask<kafka::DeleteGroupsResponse>(2, deletion);
  f.broker.pass(2 * kLagInterval);
  REQUIRE(commit_in(groups) == kafka::KafkaError::kNone);
}

}  // namespace

}  // namespace millrace::broker
