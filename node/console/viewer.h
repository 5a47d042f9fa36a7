#pragma once

#include <string>
#include <string_view>

#include "controller/metadata/acl_rules.h"

namespace millrace::node {

/// The client of an HTTP request, and what the ACLs let it see.
struct Viewer {
  std::string principal;
  std::string host;
  const controller::AclRules* rules = nullptr;  // null without an authorizer

  [[nodiscard]] bool sees_everything() const { return rules == nullptr; }
  [[nodiscard]] bool may(controller::Operation operation, controller::ResourceType type,
                         std::string_view name) const {
    return sees_everything() || rules->decide(principal, host, operation, type, name).is_allowed;
  }
  [[nodiscard]] bool may_describe_cluster() const {
    return may(controller::Operation::kDescribe, controller::ResourceType::kCluster,
               controller::kClusterResource);
  }
  [[nodiscard]] bool may_see_clients() const {
    return may(controller::Operation::kDescribeConfigs, controller::ResourceType::kCluster,
               controller::kClusterResource);
  }
  [[nodiscard]] bool may_describe_topic(std::string_view name) const {
    return may(controller::Operation::kDescribe, controller::ResourceType::kTopic, name);
  }
  [[nodiscard]] bool may_describe_group(std::string_view name) const {
    return may(controller::Operation::kDescribe, controller::ResourceType::kGroup, name);
  }
};

}  // namespace millrace::node
