#include "broker/handler_support/acl_requests.h"

#include "proto/kafka/messages/describe_acls.h"
#include "tests/unit/broker/acl_node.h"

namespace millrace::broker {
namespace {

using Creation = kafka::CreateAclsRequest::AclCreation;
using Filter = kafka::DeleteAclsRequest::DeleteAclsFilter;
using Errors = std::vector<KafkaError>;

constexpr std::int8_t kAny = 1;
constexpr std::int8_t kMatch = 2;
constexpr std::int8_t kLiteral = 3;
constexpr std::int8_t kPrefixed = 4;

Creation ann_reads(std::string topic, std::int8_t pattern = kLiteral) {
  return {2, std::move(topic), pattern, "User:ann", "*", 3, 3};
}
Filter named(std::optional<std::string> name, std::int8_t pattern = kAny) {
  return {kAny, std::move(name), pattern, std::nullopt, std::nullopt, kAny, kAny};
}

Errors create(BrokerHarness& broker, std::vector<Creation> creations, std::int16_t version = 3) {
  Errors errors;
  const kafka::CreateAclsRequest request{std::move(creations)};
  for (const auto& row : broker.ask<kafka::CreateAclsResponse>(version, request).results)
    errors.push_back(row.error_code);
  return errors;
}
kafka::DescribeAclsResponse list(BrokerHarness& broker, const Filter& filter) {
  const kafka::DescribeAclsRequest request{kAny,
                                           filter.resource_name_filter,
                                           filter.pattern_type_filter,
                                           std::nullopt,
                                           std::nullopt,
                                           kAny,
                                           kAny};
  return broker.ask<kafka::DescribeAclsResponse>(3, request);
}
auto erase(BrokerHarness& broker, std::vector<Filter> filters, std::int16_t version = 3) {
  const kafka::DeleteAclsRequest request{std::move(filters)};
  return broker.ask<kafka::DeleteAclsResponse>(version, request).filter_results;
}

TEST_CASE("ACLs: an ACL applies from its creation to its deletion") {
  const auto version = static_cast<std::int16_t>(GENERATE(1, 2, 3));
  AclNode node;
  const auto ann_fetches = [&] {
    node.become("User:ann");
    const auto error = sim::fetch(node.broker, {.topic = "t"}, 12).error_code;
    node.become("User:admin");
    return error;
  };
  REQUIRE(ann_fetches() == kNoTopic);
  REQUIRE(create(node.broker, {ann_reads("t"), ann_reads("t")}, version) ==
          Errors(2, KafkaError::kNone));
  REQUIRE(ann_fetches() == KafkaError::kNone);
  const auto rows = erase(node.broker, {named("t", 0), named("u"), named("t")}, version);
  REQUIRE(rows.at(0).error_code == KafkaError::kInvalidRequest);
  REQUIRE(rows.at(1).matching_acls.empty());
  REQUIRE(rows.at(2).matching_acls.size() == 1);
  REQUIRE(rows.at(2).matching_acls[0].principal == "User:ann");
  REQUIRE(ann_fetches() == kNoTopic);
}

TEST_CASE("ACLs: they are listed by resource, and Match finds all that apply to a name") {
  AclNode node;
  auto bob_reads = ann_reads("shop.a");
  bob_reads.principal = "User:bob";
  create(node.broker, {ann_reads("shop.a"), bob_reads, ann_reads("shop.a", kPrefixed),
                       ann_reads("*"), ann_reads("other")});
  REQUIRE(list(node.broker, named(std::nullopt)).resources.size() == 4);
  REQUIRE(list(node.broker, named("shop.a")).resources.size() == 2);
  REQUIRE(list(node.broker, named("shop.a", kMatch)).resources.size() == 3);
  REQUIRE(list(node.broker, named("shop.a", kLiteral)).resources.at(0).acls.size() == 2);
  REQUIRE(list(node.broker, named("shop.a", 9)).error_code == KafkaError::kInvalidRequest);
}

TEST_CASE("ACLs: an invalid ACL is rejected, and the next is created") {
  const std::vector<Creation> invalid{
      {kAny, "t", kLiteral, "User:ann", "*", 3, 3},
      {8, "t", kLiteral, "User:ann", "*", 3, 3},
      {4, "t", kLiteral, "User:ann", "*", 3, 3},
      {2, "t", kLiteral, "ann", "*", 3, 3},
      {2, "t", kLiteral, "User:ann", "", 3, 3},
      {2, "t", kLiteral, "User:ann", "*", kAny, 3},
      {2, "t", kLiteral, "User:ann", "*", 3, kAny},
      {2, "t", kLiteral, "User:ann", "*", -1, 3},
      ann_reads("t", kMatch),
      ann_reads(""),
      ann_reads("z\xfcrich"),
      ann_reads(std::string(controller::kAclTextBytesMax + 1, 'x'))};
  AclNode node;
  for (const auto& creation : invalid) {
    REQUIRE(create(node.broker, {creation, ann_reads("t")}) ==
            Errors{KafkaError::kInvalidRequest, KafkaError::kNone});
    REQUIRE(node.broker.image().acls()->size() == 1);
  }
}

TEST_CASE("ACLs: requests past their limits change nothing") {
  AclNode node;
  std::vector<Creation> many(kAclCreationsMax + 1);
  for (std::size_t i = 0; i < many.size(); ++i) many[i] = ann_reads(std::to_string(i));
  REQUIRE(create(node.broker, many).back() == KafkaError::kPolicyViolation);
  REQUIRE(node.broker.image().acls()->empty());
  many.pop_back();
  REQUIRE(create(node.broker, many).back() == KafkaError::kNone);
  REQUIRE(erase(node.broker, std::vector(kAclFiltersMax + 1, named("1"))).at(0).error_code ==
          KafkaError::kPolicyViolation);
  REQUIRE(erase(node.broker, {named(std::nullopt), named("1")}).at(0).error_code ==
          KafkaError::kInvalidRequest);
  REQUIRE(erase(node.broker, {named(std::nullopt)}).at(0).matching_acls.size() == many.size());
}

TEST_CASE("ACLs: a node without an authorizer answers SECURITY_DISABLED") {
  BrokerHarness broker;
  REQUIRE(create(broker, {ann_reads("t")}) == Errors{KafkaError::kSecurityDisabled});
  REQUIRE(list(broker, named("t")).error_code == KafkaError::kSecurityDisabled);
  REQUIRE(erase(broker, {named("t")}).at(0).error_code == KafkaError::kSecurityDisabled);
}

TEST_CASE("ACLs: a change is audited even if its client does not wait for the response") {
  AclNode node;
  const auto connection = node.broker.connection_of(0);
  node.broker.send(connection, 3, kafka::CreateAclsRequest{{ann_reads("t")}});
  node.broker.disconnect(connection);
  node.broker.settle();
  REQUIRE(node.broker.image().acls()->size() == 1);
  REQUIRE(node.broker.audit.size() == 2);
  REQUIRE(node.broker.audit[0].rule == "it is a super user");
  REQUIRE(node.broker.audit[1].resource == "ACL Allow User:ann Read on Topic 't' from *");
}

}  // namespace
}  // namespace millrace::broker
