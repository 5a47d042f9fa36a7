#include "cli/commands/controller_acls.h"

namespace millrace::cli {

controller::Acl to_controller_acl(const AclEntry& entry) {
  return {static_cast<controller::ResourceType>(entry.resource_type),
          static_cast<controller::PatternType>(entry.pattern_type),
          entry.resource_name,
          entry.principal,
          entry.host,
          static_cast<controller::Operation>(entry.operation),
          static_cast<controller::Permission>(entry.permission)};
}

std::shared_ptr<const controller::Acls> to_controller_acls(const std::vector<AclEntry>& entries) {
  auto acls = std::make_shared<controller::Acls>();
  for (const auto& entry : entries) {
    controller::Acl acl = to_controller_acl(entry);
    if (controller::check_acl(acl)) acls->insert(std::move(acl));
  }
  return acls;
}

}  // namespace millrace::cli
