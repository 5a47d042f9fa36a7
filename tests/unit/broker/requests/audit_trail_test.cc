#include "broker/requests/audit_trail.h"

#include "proto/kafka/messages/metadata.h"
#include "tests/unit/broker/acl_node.h"

namespace millrace::broker {
namespace {

TEST_CASE("audit: a denial names principal, host, API, resource and ACL") {
  AclNode node;
  auto denial = allow_ann(Operation::kRead, ResourceType::kTopic, "*");
  denial.permission = controller::Permission::kDeny;
  node.add(denial);
  node.become("User:ann");
  sim::fetch(node.broker, {.topic = "t"}, 12);
  const AuditReport expected{AuditReport::Kind::kDenial,
                             "User:ann",
                             "10.0.0.7",
                             "Fetch",
                             "Read",
                             "Topic:t",
                             "the ACL says: Deny User:ann Read on Topic '*' from *"};
  REQUIRE(node.broker.audit == std::vector{expected});
}

TEST_CASE("audit: allowed reads and filtered lists are not reported") {
  AclNode node;
  node.broker.create_topic("hidden");
  node.add(allow_ann(Operation::kAll, ResourceType::kTopic, "t"));
  node.become("User:ann");
  REQUIRE(sim::fetch(node.broker, {.topic = "t"}, 12).error_code == KafkaError::kNone);
  kafka::MetadataRequest all;
  all.topics.reset();
  all.include_topic_authorized_operations = true;
  all.include_cluster_authorized_operations = true;
  REQUIRE(node.broker.ask<kafka::MetadataResponse>(10, all).topics.size() == 1);
  REQUIRE(node.broker.audit.empty());
}

TEST_CASE("audit: of many denials in a request a few are reported, with short names") {
  AclNode node;
  node.become("User:ann");
  kafka::MetadataRequest request;
  for (int i = 0; i < 100; ++i)
    request.topics->emplace_back().name = std::to_string(i) + std::string(1000, 'x');
  for (int i = 0; i < 2; ++i) node.broker.ask<kafka::MetadataResponse>(12, request);
  REQUIRE(node.broker.audit.size() == 2 * AuditTrail::kDenialsMax);
  REQUIRE(node.broker.audit[0].resource ==
          "Topic:0" + std::string(AuditTrail::kNameBytesMax - 1, 'x'));
  REQUIRE(node.broker.shard(0).counters().denials == 200);
}

}  // namespace
}  // namespace millrace::broker
