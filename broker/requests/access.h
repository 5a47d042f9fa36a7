#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "broker/authorizer.h"
#include "broker/requests/audit_trail.h"
#include "broker/requests/call.h"

namespace millrace::broker {

/// Authorizes the operations of one client request. Handlers reach the authorizer only through this
/// class.
class Access {
 public:
  /// If `authorizer` is null, every operation is allowed. If `trail` is null, no decision goes to
  /// the audit log.
  Access(const Authorizer* authorizer, const Call& call, AuditTrail* trail)
      : authorizer_(authorizer), call_(call), trail_(trail) {}

  /// Returns an Access that is not audited, for checks that only filter a response: the client has
  /// not tried to use these resources.
  [[nodiscard]] Access unaudited() const { return {authorizer_, call_, nullptr}; }

  [[nodiscard]] bool topic(Operation operation, std::string_view name) const {
    return allows(operation, ResourceType::kTopic, name);
  }
  [[nodiscard]] bool group(Operation operation, std::string_view name) const {
    return allows(operation, ResourceType::kGroup, name);
  }
  [[nodiscard]] bool transactional_id(Operation operation, std::string_view name) const {
    return allows(operation, ResourceType::kTransactionalId, name);
  }
  [[nodiscard]] bool cluster(Operation operation) const {
    return allows(operation, ResourceType::kCluster, kClusterResource);
  }
  /// Returns whether the operation is allowed on the cluster or on this topic. Used for Create and
  /// Delete, where permission on the cluster applies to every topic.
  [[nodiscard]] bool cluster_or_topic(Operation operation, std::string_view name) const;
  /// Whether an ACL denies the operation, for requests that need no ACL to allow it.
  [[nodiscard]] bool is_denied_on_topic(Operation operation, std::string_view name) const;
  /// Reports what a request does that a permission on the cluster has allowed.
  void audit_action(Operation operation, std::string resource, std::string action) const;
  /// Whether the operation is allowed on at least one topic, which need not exist.
  [[nodiscard]] bool any_topic(Operation operation) const;

  /// Return Kafka's authorized operations field for the resource: one bit for each allowed
  /// operation.
  [[nodiscard]] std::int32_t topic_operations(std::string_view name) const;
  [[nodiscard]] std::int32_t cluster_operations() const;
  [[nodiscard]] std::int32_t group_operations(std::string_view name) const;

 private:
  [[nodiscard]] bool allows(Operation operation, ResourceType type, std::string_view name) const {
    return authorizer_ == nullptr ||
           audited(operation, type, name,
                   authorizer_->decide(call_.context, operation, type, name));
  }
  [[nodiscard]] bool audited(Operation operation, ResourceType type, std::string_view name,
                             const AclDecision& decision) const;
  [[nodiscard]] std::int32_t operations(std::span<const Operation> all, ResourceType type,
                                        std::string_view name) const;

  const Authorizer* const authorizer_;
  const Call& call_;
  AuditTrail* const trail_;
};

}  // namespace millrace::broker
