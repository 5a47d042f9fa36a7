#pragma once

#include <memory>
#include <vector>

#include "cli/commands/acl_rules_view.h"
#include "controller/metadata/acl.h"

namespace millrace::cli {

controller::Acl to_controller_acl(const AclEntry& entry);
/// Converts the entries, and skips those that are not valid ACLs for this release.
std::shared_ptr<const controller::Acls> to_controller_acls(const std::vector<AclEntry>& entries);

}  // namespace millrace::cli
