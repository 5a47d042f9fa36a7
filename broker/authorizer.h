#pragma once

#include <memory>
#include <string_view>

#include "broker/ports.h"
#include "controller/metadata/acl_rules.h"

namespace millrace::broker {

using controller::AclDecision;
using controller::kClusterResource;
using controller::Operation;
using controller::ResourceType;

/// Decides what a client may do. Asked for every resource that a request names, before anything is
/// done with it. Each shard has its own, and calls it on its loop.
class Authorizer {
 public:
  virtual ~Authorizer() = default;
  /// With every new image. Earlier decisions are invalid afterwards.
  virtual void on_acls(const std::shared_ptr<const controller::Acls>& /*acls*/,
                       bool /*matches_networks*/) {}
  [[nodiscard]] virtual AclDecision decide(const RequestContext& who, Operation operation,
                                           ResourceType type, std::string_view name) const = 0;
  /// Whether the operation is allowed on some resource of this type, existing or not.
  [[nodiscard]] virtual AclDecision decide_any(const RequestContext& who, Operation operation,
                                               ResourceType type) const = 0;
};

/// Decides by the cluster's ACLs and the node's policy. Denies everything until it has the ACLs.
class AclAuthorizer final : public Authorizer {
 public:
  explicit AclAuthorizer(controller::AccessPolicy policy) : policy_(std::move(policy)) {}

  void on_acls(const std::shared_ptr<const controller::Acls>& acls, bool matches_networks) override;
  [[nodiscard]] AclDecision decide(const RequestContext& who, Operation operation,
                                   ResourceType type, std::string_view name) const override;
  [[nodiscard]] AclDecision decide_any(const RequestContext& who, Operation operation,
                                       ResourceType type) const override;

 private:
  const controller::AccessPolicy policy_;
  std::unique_ptr<controller::AclRules> rules_;
};

}  // namespace millrace::broker
