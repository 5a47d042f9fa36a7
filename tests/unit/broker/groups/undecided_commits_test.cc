#include "broker/limits.h"
#include "tests/unit/broker/groups/group_fixture.h"

/// Offset changes while the replicas do not respond: clients get a retriable error, and all clients
/// see the outcome once it is known.
namespace millrace::broker {
namespace {

using kafka::KafkaError;
using std::chrono::seconds;

/// The records of the coordinator are neither committed nor refused from now on.
void silence_replicas(Fixture& f) {
  f.broker.rounds_run = false;
}
void wake_replicas(Fixture& f) {
  f.broker.rounds_run = true;
  f.broker.settle();
}
/// Checks the committed offset on the current coordinator, and again after a restart.
void require_committed(Fixture& f, Offset offset) {
  REQUIRE(f.committed() == offset);
  f.broker.restart(true);
  f.broker.settle();
  REQUIRE(f.committed() == offset);
}

TEST_CASE("a coordinator whose partition is corrupt returns no outdated offset, and warns once") {
  Fixture f(1, {{"offsets.topic.num.partitions", "1"}});
  REQUIRE(f.commit(1) == KafkaError::kNone);
  REQUIRE(f.commit(2) == KafkaError::kNone);
  f.broker.restart(false);  // the journal, which would repair the record, is emptied
  const std::string segment = "/data/__consumer_offsets-0/00000000000000000000.log";
  REQUIRE(f.broker.disk().flip_bit(segment, f.broker.disk().size_of(segment) - 1, 0));
  f.broker.restart(true);
  f.broker.pass(seconds(3));
  kafka::OffsetFetchRequest request;
  request.group_id = kGroup;
  request.topics = {{"orders", {PartitionIndex(1)}, {}}};
  REQUIRE(f.broker.ask<kafka::OffsetFetchResponse>(7, request).error_code ==
          KafkaError::kCoordinatorNotAvailable);
  REQUIRE(f.broker.warnings.size() == 1);
  REQUIRE(f.broker.warnings[0].reason.starts_with(segment));
}

TEST_CASE("a commit that timed out on its replicas takes effect once it is committed") {
  Fixture f;
  REQUIRE(f.commit(100) == KafkaError::kNone);
  silence_replicas(f);
  const std::int64_t offset = GENERATE(200, 50);  // forward, or a reset
  const RequestId sent = f.send_commit(offset);
  f.broker.pass(seconds(4));
  REQUIRE_FALSE(f.broker.take_reply(sent));
  f.broker.pass(seconds(2));
  REQUIRE(f.answer_to_commit(sent) == KafkaError::kCoordinatorNotAvailable);
  f.broker.pass(seconds(60));
  REQUIRE(f.committed() == Offset(100));
  wake_replicas(f);
  require_committed(f, Offset(offset));
}

TEST_CASE("a deletion that timed out on its replicas takes effect once it is committed") {
  Fixture f;
  REQUIRE(f.commit(100) == KafkaError::kNone);
  silence_replicas(f);
  const auto connection = f.broker.connect();
  SECTION("of an offset") {
    kafka::OffsetDeleteRequest request;
    request.group_id = kGroup;
    request.topics = {{"orders", {{PartitionIndex(1), {}}}, {}}};
    const RequestId sent = f.broker.send(connection, 0, request);
    f.broker.pass(seconds(6));
    REQUIRE(f.broker.response_to<kafka::OffsetDeleteResponse>(sent, 0).error_code ==
            KafkaError::kCoordinatorNotAvailable);
  }
  SECTION("of a group") {
    kafka::DeleteGroupsRequest request;
    request.groups_names = {kGroup};
    const RequestId sent = f.broker.send(connection, 2, request);
    f.broker.pass(seconds(6));
    REQUIRE(f.broker.response_to<kafka::DeleteGroupsResponse>(sent, 2).results.at(0).error_code ==
            KafkaError::kCoordinatorNotAvailable);
  }
  REQUIRE(f.committed() == Offset(100));
  wake_replicas(f);
  require_committed(f, kNoOffset);
}

TEST_CASE("a deletion also removes an offset whose commit is not decided yet") {
  Fixture f;
  silence_replicas(f);
  f.send_commit(100);
  f.broker.pass(seconds(6));
  kafka::OffsetDeleteRequest request;
  request.group_id = kGroup;
  request.topics = {{"orders", {{PartitionIndex(1), {}}}, {}}};
  const RequestId sent = f.broker.send(f.broker.connect(), 0, request);
  f.broker.settle();
  wake_replicas(f);
  REQUIRE(f.broker.response_to<kafka::OffsetDeleteResponse>(sent, 0).error_code ==
          KafkaError::kNone);
  require_committed(f, kNoOffset);
}

TEST_CASE("a coordinator that is replaced fails the requests that wait for a commit") {
  Fixture f;
  REQUIRE(f.commit(100) == KafkaError::kNone);
  silence_replicas(f);
  const RequestId sent = f.send_commit(200);
  const auto& topic = f.broker.topic(kOffsetsTopic);
  const PartitionIndex index = offsets_partition_of(kGroup, 50);
  controller::Partition state = topic.partitions[static_cast<std::size_t>(index.value())];
  const auto lead = [&](NodeId node) {
    state.leader = node;
    state.leader_epoch = LeaderEpoch(state.leader_epoch.value() + 1);
    state.partition_epoch = PartitionEpoch(state.partition_epoch.value() + 1);
    f.broker.commit({controller::PartitionRecord{{topic.id, index}, state}});
    f.broker.settle();
  };
  lead(kNoNode);
  REQUIRE(f.answer_to_commit(sent) == KafkaError::kNotCoordinator);
  wake_replicas(f);
  lead(sim::BrokerHarness::kNode);
  f.broker.pass(seconds(1));
  require_committed(f, Offset(200));  // which was in the log all the time
}

TEST_CASE("the bytes that wait for unresponsive replicas are limited") {
  Fixture f;
  silence_replicas(f);
  kafka::OffsetCommitRequest request;
  request.group_id = kGroup;
  auto& topic = request.topics.emplace_back();
  topic.name = "orders";
  const std::string metadata(4'096, 'x');
  for (int i = 0; i < 1'000; ++i)
    topic.partitions.push_back({PartitionIndex(1), Offset(i), kNoLeaderEpoch, metadata, {}});
  std::size_t taken = 0;
  std::optional<Reply> refused;
  while (!refused && taken < 2 * kUndecidedBytesMax) {
    const RequestId sent = f.broker.send(f.broker.connect(), kCommitVersion, request);
    f.broker.settle();
    refused = f.broker.take_reply(sent);
    if (!refused) taken += topic.partitions.size() * metadata.size();
  }
  REQUIRE(refused);
  REQUIRE(taken > kUndecidedBytesMax);
  REQUIRE(f.broker.decode<kafka::OffsetCommitResponse>(*refused, kCommitVersion)
              .topics.at(0)
              .partitions.at(0)
              .error_code == KafkaError::kCoordinatorNotAvailable);
  wake_replicas(f);
  REQUIRE(f.commit(5) == KafkaError::kNone);
  REQUIRE(f.committed() == Offset(5));
}

}  // namespace
}  // namespace millrace::broker
