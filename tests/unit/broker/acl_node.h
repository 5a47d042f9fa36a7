#pragma once

#include <string>

#include "broker/authorizer.h"
#include "tests/unit/broker/guarded_node.h"

namespace millrace::broker {

inline controller::Acl allow_ann(Operation operation, ResourceType type, std::string name) {
  return {.resource = type,
          .name = std::move(name),
          .principal = "User:ann",
          .host = "*",
          .operation = operation};
}

/// A node with the real authorizer and topic "t". Its client is the super user at first.
struct AclNode {
  AclNode() { become("User:admin"); }

  void become(const std::string& principal) {
    broker.context(broker.connection_of(0)).principal = principal;
    broker.context(broker.connection_of(0)).client_host = "10.0.0.7";
    broker.audit.clear();
  }
  void add(const controller::Acl& acl) {
    broker.commit({controller::AclRecord{acl}});
    broker.settle();
  }

  AclAuthorizer authorizer{controller::AccessPolicy{{"User:admin"}}};
  BrokerHarness broker{
      {.settings = {{"offsets.topic.num.partitions", "1"}}, .authorizer = &authorizer}};
  TopicId id = broker.create_topic("t");
};

}  // namespace millrace::broker
