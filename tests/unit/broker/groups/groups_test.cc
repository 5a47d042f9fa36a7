#include "broker/coordination/coordinator_topics.h"
#include "broker/limits.h"
#include "proto/kafka/messages/delete_groups.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/offset_commit.h"
#include "proto/kafka/messages/offset_delete.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "proto/kafka/messages/produce.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/groups/group_fixture.h"

/// Groups by the requests that clients send, over a real log.
namespace millrace::broker {
namespace {

using kafka::KafkaError;
using sim::BrokerHarness;
using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_CASE("the first FindCoordinator creates the offsets topic, which clients cannot write") {
  Fixture f;
  const auto& topic = f.broker.topic(kOffsetsTopic);
  REQUIRE(topic.partitions.size() == 50);
  REQUIRE(topic.configs.at("cleanup.policy") == "compact");
  // As Java's "abc".hashCode() has it.
  REQUIRE(offsets_partition_of("abc", 1'000'000) == PartitionIndex(96354));
  kafka::ProduceRequest request;
  request.acks = -1;
  auto& data = request.topic_data.emplace_back();
  data.name = kOffsetsTopic;
  data.partition_data.emplace_back();
  const auto response = f.broker.ask<kafka::ProduceResponse>(9, request);
  REQUIRE(response.responses.at(0).partition_responses.at(0).error_code ==
          KafkaError::kInvalidTopicException);
}

TEST_CASE("a coordinator that is not ready never reports that there is no offset") {
  BrokerHarness broker;
  broker.create_topic("orders", 2);
  kafka::OffsetFetchRequest request;
  request.group_id = kGroup;
  request.topics = {{"orders", {PartitionIndex(0), PartitionIndex(1)}, {}}};
  const auto response = broker.ask<kafka::OffsetFetchResponse>(1, request);
  REQUIRE(response.topics.at(0).partitions.size() == 2);
  for (const auto& each : response.topics.at(0).partitions)
    REQUIRE(each.error_code == KafkaError::kCoordinatorNotAvailable);
  REQUIRE(broker.ask<kafka::OffsetFetchResponse>(2, request).error_code ==
          KafkaError::kCoordinatorNotAvailable);
}

TEST_CASE("offsets of a consumer that assigns partitions itself survive a power cut") {
  Fixture f;
  REQUIRE(f.committed() == kNoOffset);
  REQUIRE(f.commit(5) == KafkaError::kNone);
  REQUIRE(f.commit(12) == KafkaError::kNone);
  for (const int version : {1, 7, 8, 10})
    REQUIRE(f.committed(static_cast<std::int16_t>(version)) == Offset(12));
  f.broker.restart(true);
  f.broker.settle();
  REQUIRE(f.committed() == Offset(12));
  REQUIRE(f.commit(12, -1, "", std::string(4'096 + 1, 'x')) == KafkaError::kOffsetMetadataTooLarge);
}

TEST_CASE("no client receives an offset that is not committed in the log") {
  Fixture f;
  REQUIRE(f.commit(5) == KafkaError::kNone);
  f.broker.rounds_run = false;
  kafka::OffsetCommitRequest request;
  request.group_id = kGroup;
  request.topics = {{"orders", {}, {{PartitionIndex(1), Offset(9), kNoLeaderEpoch, "", {}}}, {}}};
  const auto waiting = f.broker.send(f.broker.connect(), kCommitVersion, request);
  f.broker.settle();
  REQUIRE_FALSE(f.broker.take_reply(waiting));
  REQUIRE(f.committed() == Offset(5));
  f.broker.rounds_run = true;
  f.broker.settle();
  REQUIRE(f.broker.take_reply(waiting));
  REQUIRE(f.committed() == Offset(9));
}

TEST_CASE("a member joins, reads on after a restart of the node, and leaves") {
  Fixture f;
  Member member(f.broker);
  enter(f, member);
  REQUIRE(member.heartbeat() == KafkaError::kNone);
  REQUIRE(f.commit(7, member.joined.generation_id, member.id) == KafkaError::kNone);
  REQUIRE(f.commit(8, member.joined.generation_id - 1, member.id) ==
          KafkaError::kIllegalGeneration);
  REQUIRE(f.commit(8, member.joined.generation_id, "somebody") == KafkaError::kUnknownMemberId);
  REQUIRE(f.commit(8) == KafkaError::kUnknownMemberId);
  f.broker.restart(true);
  f.broker.settle();
  Member again(f.broker);
  again.id = member.id;
  again.joined = member.joined;
  REQUIRE(again.heartbeat() == KafkaError::kNone);
  REQUIRE(f.committed() == Offset(7));
  REQUIRE(f.describe().group_state == "Stable");
  REQUIRE(again.leave() == KafkaError::kNone);
  REQUIRE(again.heartbeat() == KafkaError::kUnknownMemberId);
  REQUIRE(f.describe().group_state == "Empty");
}

TEST_CASE("a second member shares the partitions, and the first gets them back when it times out") {
  Fixture f;
  Member first(f.broker);
  Member second(f.broker);
  enter(f, first);
  second.begin_join();
  REQUIRE_FALSE(second.end_join());
  REQUIRE(first.heartbeat() == KafkaError::kRebalanceInProgress);
  first.begin_join();
  REQUIRE(first.end_join());
  REQUIRE(second.end_join());
  REQUIRE(first.joined.generation_id == 2);
  REQUIRE(first.joined.members.size() == 2);
  REQUIRE(second.joined.leader == first.id);
  second.begin_sync();
  first.begin_sync({{first.id, "one"}, {second.id, "two"}});
  REQUIRE(as_text(first.end_sync().assignment.view()) == "one");
  REQUIRE(as_text(second.end_sync().assignment.view()) == "two");
  for (int i = 0; i < 11; ++i) {
    f.broker.pass(seconds(1));
    if (first.heartbeat() == KafkaError::kRebalanceInProgress) break;
  }
  first.begin_join();
  REQUIRE(first.end_join());
  REQUIRE(first.joined.members.size() == 1);
  REQUIRE(second.heartbeat() == KafkaError::kUnknownMemberId);
}

TEST_CASE("a static member that restarts keeps its partitions, and its old member id is fenced") {
  Fixture f;
  Member old(f.broker, "machine-1");
  enter(f, old);
  Member restarted(f.broker, "machine-1");
  restarted.begin_join();
  REQUIRE(restarted.end_join());
  REQUIRE(restarted.joined.generation_id == old.joined.generation_id);
  REQUIRE(restarted.joined.skip_assignment);
  restarted.begin_sync();
  REQUIRE(as_text(restarted.end_sync().assignment.view()) == "all of it");
  REQUIRE(old.heartbeat() == KafkaError::kFencedInstanceId);
  REQUIRE(restarted.heartbeat() == KafkaError::kNone);
}

TEST_CASE("groups are listed, and deleted with their offsets when they have no members") {
  Fixture f;
  Member member(f.broker);
  enter(f, member);
  REQUIRE(f.commit(7, member.joined.generation_id, member.id) == KafkaError::kNone);
  const auto listed = f.broker.ask<kafka::ListGroupsResponse>(5, kafka::ListGroupsRequest());
  REQUIRE(listed.groups.size() == 1);
  REQUIRE(listed.groups[0].group_state == "Stable");
  kafka::DeleteGroupsRequest request;
  request.groups_names = {kGroup, "unknown"};
  const auto refused = f.broker.ask<kafka::DeleteGroupsResponse>(2, request);
  REQUIRE(refused.results[0].error_code == KafkaError::kNonEmptyGroup);
  REQUIRE(refused.results[1].error_code == KafkaError::kGroupIdNotFound);
  REQUIRE(member.leave() == KafkaError::kNone);
  REQUIRE(f.broker.ask<kafka::DeleteGroupsResponse>(2, request).results[0].error_code ==
          KafkaError::kNone);
  REQUIRE(f.committed() == kNoOffset);
  f.broker.restart(true);
  f.broker.settle();
  REQUIRE(f.committed() == kNoOffset);
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
}

TEST_CASE("a group whose only member got an id and never joined is deleted") {
  Fixture f(2, {{"offsets.retention.check.interval.ms", "60000"}});
  kafka::JoinGroupRequest request;
  request.group_id = kGroup;
  request.session_timeout_ms = 6'000;
  request.protocol_type = "consumer";
  request.protocols = {{"range", {}, {}}};
  REQUIRE(f.broker.ask<kafka::JoinGroupResponse>(kJoinVersion, request).error_code ==
          KafkaError::kMemberIdRequired);
  f.broker.pass(seconds(7));
  REQUIRE(f.describe().group_state == "Empty");
  f.broker.pass(seconds(120));
  REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
}

TEST_CASE("a member that never sends SyncGroup loses its partitions") {
  Fixture f;
  Member reads(f.broker, GENERATE(std::optional<std::string>(), std::optional<std::string>("a")));
  Member idle(f.broker, GENERATE(std::optional<std::string>(), std::optional<std::string>("b")));
  enter(f, reads);
  idle.begin_join();
  idle.end_join();
  reads.begin_join();
  REQUIRE(reads.end_join());
  REQUIRE(idle.end_join());
  reads.begin_sync({{reads.id, "one"}, {idle.id, "two"}});
  REQUIRE(as_text(reads.end_sync().assignment.view()) == "one");
  for (int i = 0; i < 19; ++i) {
    f.broker.pass(seconds(1));
    REQUIRE(reads.heartbeat() == KafkaError::kNone);
    REQUIRE(idle.heartbeat() == KafkaError::kNone);
  }
  f.broker.pass(seconds(2));  // the rebalance timeout is 20 s
  REQUIRE(idle.heartbeat() == KafkaError::kUnknownMemberId);
  REQUIRE(reads.heartbeat() == KafkaError::kRebalanceInProgress);
}

TEST_CASE("a described group shows what its members read, also while they rebalance") {
  Fixture f;
  Member first(f.broker);
  Member second(f.broker);
  enter(f, first);
  REQUIRE(as_text(f.describe().members.at(0).member_metadata.view()) == "subscription");
  second.begin_join();
  REQUIRE_FALSE(second.end_join());
  const auto described = f.describe();
  REQUIRE(described.group_state == "PreparingRebalance");
  REQUIRE(described.protocol_data.empty());
  REQUIRE(described.members.size() == 2);
  for (const auto& member : described.members) {
    REQUIRE(member.member_metadata.view().empty());
    REQUIRE(as_text(member.member_assignment.view()) ==
            (member.member_id == first.id ? "all of it" : ""));
  }
}

TEST_CASE("offsets of what a group may be reading cannot be deleted") {
  struct Case {
    const char* protocol_type;
    SharedBytes subscription;
    KafkaError error;
  };
  const Case one =
      GENERATE(Case{"consumer", subscription_to("orders"), KafkaError::kGroupSubscribedToTopic},
               Case{"consumer", subscription_to("others"), KafkaError::kNone},
               Case{"consumer", bytes("unreadable"), KafkaError::kGroupSubscribedToTopic},
               Case{"connect", subscription_to("others"), KafkaError::kNonEmptyGroup});
  Fixture f;
  REQUIRE(f.delete_offset("orders") == KafkaError::kGroupIdNotFound);
  REQUIRE(f.commit(3) == KafkaError::kNone);
  Member member(f.broker);
  member.protocol_type = one.protocol_type;
  member.subscription = one.subscription;
  enter(f, member);
  REQUIRE(f.delete_offset("orders") == one.error);
  REQUIRE(f.committed() == (one.error == KafkaError::kNone ? kNoOffset : Offset(3)));
  REQUIRE(member.leave() == KafkaError::kNone);
  REQUIRE(f.delete_offset("orders") == KafkaError::kNone);
  REQUIRE(f.committed() == kNoOffset);
  REQUIRE(f.delete_offset("orders", 7) == KafkaError::kUnknownTopicOrPartition);
  REQUIRE(f.delete_offset("unknown") == KafkaError::kUnknownTopicOrPartition);
}

TEST_CASE("metadata of an offset is limited by its characters, not by its bytes") {
  const auto characters = [](int count) {
    std::string text;
    for (int i = 0; i < count; ++i) text += "\u6f22";
    return text;
  };
  Fixture f;
  REQUIRE(f.commit(1, -1, "", characters(4'096)) == KafkaError::kNone);
  REQUIRE(f.commit(2, -1, "", characters(4'097)) == KafkaError::kOffsetMetadataTooLarge);
  REQUIRE(f.committed() == Offset(1));
}

TEST_CASE("members learn that their coordinator has moved, including those that wait") {
  Fixture f;
  Member first(f.broker);
  Member second(f.broker);
  enter(f, first);
  second.begin_join();
  REQUIRE_FALSE(second.end_join());
  elect_coordinator(f.broker, kGroup, kNoNode);
  REQUIRE(second.end_join());
  REQUIRE(second.joined.error_code == KafkaError::kNotCoordinator);
  REQUIRE(first.heartbeat() == KafkaError::kNotCoordinator);
}

TEST_CASE("the number of members and the size of assignments are limited") {
  constexpr int kMembersMax = 20;
  Fixture f(2, {{"group.max.size", std::to_string(kMembersMax)}});
  kafka::JoinGroupRequest request;
  request.group_id = kGroup;
  request.session_timeout_ms = 6'000;
  request.protocol_type = "consumer";
  request.protocols = {{"range", {}, {}}};
  const auto error = [&] {
    return f.broker.ask<kafka::JoinGroupResponse>(kJoinVersion, request).error_code;
  };
  for (int i = 0; i < kMembersMax; ++i) REQUIRE(error() == KafkaError::kMemberIdRequired);
  REQUIRE(error() == KafkaError::kGroupMaxSizeReached);
  f.broker.pass(seconds(7));
  Member member(f.broker);
  member.begin_join();
  while (!member.end_join()) f.broker.pass(milliseconds(100));
  member.begin_sync({{member.id, std::string(kCoordinatorBatchBytesMax + 1, 'a')}});
  REQUIRE(member.end_sync().error_code == KafkaError::kInvalidCommitOffsetSize);
  REQUIRE(member.heartbeat() == KafkaError::kRebalanceInProgress);
}

TEST_CASE("committed offsets expire when they are no longer used") {
  Fixture f(
      2, {{"offsets.retention.minutes", "10"}, {"offsets.retention.check.interval.ms", "60000"}});
  const auto pass_minutes = [&](int minutes) {
    for (int i = 0; i < minutes; ++i) f.broker.pass(std::chrono::minutes(1));
  };
  for (int i = 0; i < 5; ++i)
    sim::produce(f.broker, {.id = f.broker.topic("orders").id, .partition = 1});

  SECTION("ten minutes after the last commit, and the group with them") {
    REQUIRE(f.commit(5) == KafkaError::kNone);
    pass_minutes(8);
    REQUIRE(f.committed() == Offset(5));
    REQUIRE(f.commit(5) == KafkaError::kNone);
    pass_minutes(8);
    REQUIRE(f.committed() == Offset(5));
    pass_minutes(4);
    REQUIRE(f.committed() == kNoOffset);
    REQUIRE(f.describe().error_code == KafkaError::kGroupIdNotFound);
  }
  SECTION("not while the topic has records that the group has not read") {
    REQUIRE(f.commit(4) == KafkaError::kNone);
    pass_minutes(30);
    REQUIRE(f.committed() == Offset(4));
  }
  SECTION("not while the group has members") {
    Member member(f.broker);
    enter(f, member);
    REQUIRE(f.commit(5, member.joined.generation_id, member.id) == KafkaError::kNone);
    for (int i = 0; i < 30 * 12; ++i) {
      f.broker.pass(seconds(5));
      REQUIRE(member.heartbeat() == KafkaError::kNone);
    }
    REQUIRE(f.committed() == Offset(5));
  }
}

TEST_CASE("invalid group requests are rejected with the protocol's errors") {
  Fixture f;
  kafka::JoinGroupRequest request;
  request.group_id = kGroup;
  request.session_timeout_ms = 10'000;
  request.protocol_type = "consumer";
  const auto error = [&] {
    return f.broker.ask<kafka::JoinGroupResponse>(kJoinVersion, request).error_code;
  };
  REQUIRE(error() == KafkaError::kInconsistentGroupProtocol);  // without any protocol
  request.protocols = {{"range", {}, {}}};
  request.session_timeout_ms = 1;
  REQUIRE(error() == KafkaError::kInvalidSessionTimeout);
  request.session_timeout_ms = 10'000;
  request.member_id = "nobody";
  REQUIRE(error() == KafkaError::kUnknownMemberId);
  request.group_id = "";
  REQUIRE(error() == KafkaError::kInvalidGroupId);
  request.member_id = "";
  request.group_id = std::string(32'500, 'g');
  REQUIRE(error() == KafkaError::kInvalidGroupId);
  request.group_id = kGroup;
  request.group_instance_id = std::string(32'500, 'i');
  REQUIRE(error() == KafkaError::kInconsistentGroupProtocol);
  request.group_instance_id.reset();
  request.protocols[0].name = std::string(32'500, 'p');
  REQUIRE(error() == KafkaError::kInconsistentGroupProtocol);
}

}  // namespace
}  // namespace millrace::broker
