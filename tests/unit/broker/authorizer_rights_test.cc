// Requests that need several rights, or one of several: each right is taken away by itself.
#include "proto/kafka/messages/delete_topics.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/init_producer_id.h"
#include "proto/kafka/messages/offset_commit.h"
#include "proto/kafka/messages/offset_delete.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "tests/unit/broker/acl_node.h"

namespace millrace::broker {
namespace {

using Errors = std::vector<KafkaError>;
constexpr KafkaError kFine = KafkaError::kNone;

template <class Topics>
Errors errors_of(const Topics& topics) {
  Errors errors;
  for (const auto& topic : topics) errors.push_back(topic.partitions.at(0).error_code);
  return errors;
}

/// Group "g" has committed offset 7 of "t" and "u". The client may do all but one thing.
struct WithoutOneRight : AclNode {
  WithoutOneRight(Operation operation, ResourceType type, const std::string& name) {
    broker.create_topic("u");
    kafka::FindCoordinatorRequest find;
    find.key = "g";
    broker.ask<kafka::FindCoordinatorResponse>(3, find);
    broker.pass(std::chrono::seconds(1));
    REQUIRE(commit({"t", "u"}, 7) == Errors{kFine, kFine});
    add(allow_ann(Operation::kAll, ResourceType::kTopic, "*"));
    add(allow_ann(Operation::kAll, ResourceType::kGroup, "*"));
    auto denial = allow_ann(operation, type, name);
    denial.permission = controller::Permission::kDeny;
    add(denial);
    become("User:ann");
  }

  Errors commit(const std::vector<std::string>& topics, std::int64_t offset) {
    kafka::OffsetCommitRequest request;
    request.group_id = "g";
    for (const auto& name : topics)
      request.topics.push_back({name, {}, {{PartitionIndex(0), Offset(offset), kNoLeaderEpoch}}});
    return errors_of(broker.ask<kafka::OffsetCommitResponse>(8, request).topics);
  }
  std::map<std::string, std::int64_t> visible_offsets() {
    kafka::OffsetFetchRequest request;
    request.group_id = "g";
    request.topics.reset();
    std::map<std::string, std::int64_t> offsets;
    for (const auto& topic : broker.ask<kafka::OffsetFetchResponse>(7, request).topics)
      offsets[topic.name] = topic.partitions.at(0).committed_offset.value();
    return offsets;
  }
  kafka::OffsetDeleteResponse delete_offsets() {
    kafka::OffsetDeleteRequest request;
    request.group_id = "g";
    for (const char* const name : {"t", "u"}) {
      request.topics.emplace_back().name = name;
      request.topics.back().partitions.emplace_back();
    }
    return broker.ask<kafka::OffsetDeleteResponse>(0, request);
  }
};
using Offsets = std::map<std::string, std::int64_t>;

TEST_CASE("rights: OffsetCommit without Read on the group reveals nothing about topics") {
  WithoutOneRight node(Operation::kRead, ResourceType::kGroup, "g");
  REQUIRE(node.commit({"t", "absent"}, 9) == Errors{kNoGroup, kNoGroup});
  REQUIRE(node.visible_offsets() == Offsets{{"t", 7}, {"u", 7}});
}

TEST_CASE("rights: OffsetCommit without Read on one topic commits the others") {
  WithoutOneRight node(Operation::kRead, ResourceType::kTopic, "t");
  REQUIRE(node.commit({"t", "u"}, 9) == Errors{kNoTopic, kFine});
  REQUIRE(node.visible_offsets() == Offsets{{"t", 7}, {"u", 9}});
}

TEST_CASE("rights: OffsetFetch refuses a named topic without Describe, and hides it among all") {
  WithoutOneRight node(Operation::kDescribe, ResourceType::kTopic, "t");
  REQUIRE(node.visible_offsets() == Offsets{{"u", 7}});
  REQUIRE(node.broker.audit.empty());
  kafka::OffsetFetchRequest request;
  request.group_id = "g";
  request.topics.emplace();
  for (const char* const name : {"t", "u"}) request.topics->push_back({name, {PartitionIndex(0)}});
  for (std::int16_t version = 1; version <= 7; ++version) {
    const auto topics = node.broker.ask<kafka::OffsetFetchResponse>(version, request).topics;
    REQUIRE(errors_of(topics) == Errors{kNoTopic, kFine});
    REQUIRE(topics[0].partitions[0].committed_offset == kNoOffset);
    REQUIRE(topics[1].partitions[0].committed_offset == Offset(7));
  }
  kafka::OffsetFetchRequest by_id;
  by_id.groups.emplace_back().group_id = "g";
  by_id.groups[0].topics.emplace().push_back({"", node.id, {PartitionIndex(0)}});
  const auto group = node.broker.ask<kafka::OffsetFetchResponse>(10, by_id).groups.at(0);
  REQUIRE(errors_of(group.topics) == Errors{kNoTopic});
}

TEST_CASE("rights: OffsetDelete needs Delete on the group") {
  WithoutOneRight node(Operation::kDelete, ResourceType::kGroup, "g");
  REQUIRE(node.delete_offsets().error_code == kNoGroup);
  REQUIRE(node.visible_offsets().size() == 2);
}

TEST_CASE("rights: OffsetDelete needs Read on each topic") {
  WithoutOneRight node(Operation::kRead, ResourceType::kTopic, "t");
  REQUIRE(errors_of(node.delete_offsets().topics) == Errors{kNoTopic, kFine});
  REQUIRE(node.visible_offsets() == Offsets{{"t", 7}});
}

TEST_CASE("rights: DeleteTopics needs Delete on the topic or on the cluster") {
  AclNode node;
  node.become("User:ann");
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().topic_id = node.id;
  request.timeout_ms = 1000;
  const auto ask = [&] {
    return node.broker.ask<kafka::DeleteTopicsResponse>(6, request).responses.at(0);
  };
  REQUIRE(ask().error_code == kNoTopic);
  node.add(GENERATE(allow_ann(Operation::kDelete, ResourceType::kTopic, "t"),
                    allow_ann(Operation::kDelete, ResourceType::kCluster, "kafka-cluster")));
  const auto answer = ask();
  REQUIRE(answer.error_code == kFine);
  REQUIRE(answer.name == "t");
  REQUIRE(node.broker.image().topics().empty());
}

TEST_CASE("rights: DeleteTopics respects a denied Describe") {
  AclNode node;
  node.add(allow_ann(Operation::kAll, ResourceType::kTopic, "t"));
  controller::Acl denial = allow_ann(Operation::kDescribe, ResourceType::kTopic, "t");
  denial.permission = controller::Permission::kDeny;
  node.add(denial);
  node.become("User:ann");
  kafka::DeleteTopicsRequest request;
  request.topics.emplace_back().name = "t";
  REQUIRE(node.broker.ask<kafka::DeleteTopicsResponse>(6, request).responses.at(0).error_code ==
          kNoTopic);
  REQUIRE(node.broker.image().topic_count() == 1);
}

TEST_CASE("rights: InitProducerId needs Write on a topic that need not exist, or IdempotentWrite") {
  AclNode node;
  node.add(allow_ann(Operation::kRead, ResourceType::kTopic, "*"));
  node.become("User:ann");
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  REQUIRE(node.broker.ask<kafka::InitProducerIdResponse>(5, request).error_code == kNoCluster);
  node.add(
      GENERATE(allow_ann(Operation::kWrite, ResourceType::kTopic, "absent"),
               allow_ann(Operation::kIdempotentWrite, ResourceType::kCluster, "kafka-cluster")));
  REQUIRE(node.broker.ask<kafka::InitProducerIdResponse>(5, request).error_code == kFine);
}

TEST_CASE("rights: nothing is allowed before the ACLs are known, even where none would be found") {
  AclAuthorizer authorizer(controller::AccessPolicy{.allow_without_acls = true});
  const RequestContext who;
  REQUIRE_FALSE(authorizer.decide(who, Operation::kRead, ResourceType::kTopic, "t").is_allowed);
  authorizer.on_acls(std::make_shared<const controller::Acls>(), true);
  REQUIRE(authorizer.decide(who, Operation::kRead, ResourceType::kTopic, "t").is_allowed);
}

}  // namespace
}  // namespace millrace::broker
