#include "broker/requests/access.h"

#include <array>

namespace millrace::broker {

bool Access::is_denied_on_topic(Operation operation, std::string_view name) const {
  if (authorizer_ == nullptr) return false;
  const AclDecision decision =
      authorizer_->decide(call_.context, operation, ResourceType::kTopic, name);
  return !decision.is_allowed && decision.by == controller::DecidedBy::kAcl &&
         !audited(operation, ResourceType::kTopic, name, decision);
}

void Access::audit_action(Operation operation, std::string resource, std::string action) const {
  if (authorizer_ != nullptr && trail_ != nullptr)
    trail_->add_action(call_, operation, std::move(resource), std::move(action));
}

bool Access::audited(Operation operation, ResourceType type, std::string_view name,
                     const AclDecision& decision) const {
  if (trail_ != nullptr) trail_->add_decision(call_, operation, type, name, decision);
  return decision.is_allowed;
}

bool Access::cluster_or_topic(Operation operation, std::string_view name) const {
  if (authorizer_ == nullptr) return true;
  const AclDecision of_cluster =
      authorizer_->decide(call_.context, operation, ResourceType::kCluster, kClusterResource);
  if (!of_cluster.is_allowed) return topic(operation, name);
  return audited(operation, ResourceType::kTopic, name, of_cluster);
}

bool Access::any_topic(Operation operation) const {
  return authorizer_ == nullptr ||
         audited(operation, ResourceType::kTopic, "(any)",
                 authorizer_->decide_any(call_.context, operation, ResourceType::kTopic));
}

std::int32_t Access::operations(std::span<const Operation> all, ResourceType type,
                                std::string_view name) const {
  std::int32_t bits = 0;
  for (const Operation operation : all) {
    if (unaudited().allows(operation, type, name)) bits |= 1 << static_cast<int>(operation);
  }
  return bits;
}

std::int32_t Access::topic_operations(std::string_view name) const {
  using enum Operation;
  static constexpr std::array kKnown{kRead,     kWrite, kCreate,          kDelete,
                                     kDescribe, kAlter, kDescribeConfigs, kAlterConfigs};
  return operations(kKnown, ResourceType::kTopic, name);
}

std::int32_t Access::group_operations(std::string_view name) const {
  using enum Operation;
  static constexpr std::array kKnown{kRead, kDelete, kDescribe, kDescribeConfigs, kAlterConfigs};
  return operations(kKnown, ResourceType::kGroup, name);
}

std::int32_t Access::cluster_operations() const {
  using enum Operation;
  static constexpr std::array kKnown{kCreate,         kAlter,        kDescribe,
                                     kClusterAction,  kAlterConfigs, kDescribeConfigs,
                                     kIdempotentWrite};
  return operations(kKnown, ResourceType::kCluster, kClusterResource);
}

}  // namespace millrace::broker
