#pragma once

#include <functional>
#include <set>
#include <string>
#include <tuple>

#include "broker/authorizer.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

/// What the tests of the authorizer share.
namespace millrace::broker {

using kafka::KafkaError;
using sim::BrokerHarness;

inline constexpr KafkaError kNoTopic = KafkaError::kTopicAuthorizationFailed;
inline constexpr KafkaError kNoGroup = KafkaError::kGroupAuthorizationFailed;
inline constexpr KafkaError kNoCluster = KafkaError::kClusterAuthorizationFailed;
inline constexpr KafkaError kNoTransactionalId = KafkaError::kTransactionalIdAuthorizationFailed;

/// Allows what the test specifies, and records the principal and the resources of the checks.
class ClientRules final : public Authorizer {
 public:
  using Rule = std::function<bool(Operation, ResourceType, std::string_view)>;

  AclDecision decide(const RequestContext& who, Operation operation, ResourceType type,
                     std::string_view name) const override {
    principal = who.principal;
    asked.insert({operation, type, std::string(name)});
    return {rule(operation, type, name)};
  }
  AclDecision decide_any(const RequestContext& who, Operation operation,
                         ResourceType type) const override {
    return decide(who, operation, type, "t");
  }

  static bool all(Operation /*operation*/, ResourceType /*type*/, std::string_view /*name*/) {
    return true;
  }
  static bool none(Operation /*operation*/, ResourceType /*type*/, std::string_view /*name*/) {
    return false;
  }

  Rule rule = all;
  mutable std::string principal;
  mutable std::set<std::tuple<Operation, ResourceType, std::string>> asked;
};

/// A node with topic "t" that holds three records.
struct GuardedNode {
  GuardedNode() {
    sim::produce(broker, {.id = id}, {.records = 3});
    broker.context(broker.connection_of(0)).principal = "User:nobody";
    rules.rule = ClientRules::none;
    rules.asked.clear();
  }

  /// Sends the request in every supported version.
  template <class Response, class Request>
  void ask_all(const Request& request, const std::function<void(const Response&)>& check) {
    ask_from<Response>(Request::kMinVersion, [&](std::int16_t) { return request; }, check);
  }
  template <class Response, class Make>
  void ask_from(std::int16_t first, const Make& make,
                const std::function<void(const Response&)>& check,
                std::int16_t last = Response::kMaxVersion) {
    for (std::int16_t version = first; version <= last; ++version) {
      CAPTURE(version);
      check(broker.ask<Response>(version, make(version)));
    }
  }

  ClientRules rules;
  BrokerHarness broker{{.settings = {{"auto.create.topics.enable", "true"}}, .authorizer = &rules}};
  TopicId id = broker.create_topic("t");
};

}  // namespace millrace::broker
