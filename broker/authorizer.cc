#include "broker/authorizer.h"

namespace millrace::broker {

void AclAuthorizer::on_acls(const std::shared_ptr<const controller::Acls>& acls,
                            bool matches_networks) {
  if (!rules_) rules_ = std::make_unique<controller::AclRules>(acls, policy_);
  rules_->update(acls);
  rules_->set_matches_networks(matches_networks);
}

AclDecision AclAuthorizer::decide(const RequestContext& who, Operation operation, ResourceType type,
                                  std::string_view name) const {
  if (!rules_) return {};
  return rules_->decide(who.principal, who.client_host, operation, type, name);
}

AclDecision AclAuthorizer::decide_any(const RequestContext& who, Operation operation,
                                      ResourceType type) const {
  if (!rules_) return {};
  return rules_->decide_any(who.principal, who.client_host, operation, type);
}

}  // namespace millrace::broker
