#pragma once

#include <string>
#include <vector>

#include "controller/metadata/acl_rules.h"

namespace millrace::controller {

/// An authorization check. The host is a name from the reference's table.
struct AccessQuestion {
  std::string principal;
  std::string host;
  Operation operation = Operation::kRead;
  ResourceType type = ResourceType::kTopic;
  std::string name;
};

/// All spellings of an address that random cases use, in one row each.
const std::vector<std::vector<std::string>>& spellings_of_hosts();

/// A slow reference for AclRules: checks one ACL after the other, as the operator documentation
/// describes it, and looks addresses up in a fixed table.
bool reference_fits(const Acl& acl, const AccessQuestion& question);
bool reference_allows(const Acls& acls, const AccessPolicy& policy, const AccessQuestion& question);
/// Tries every name that could make a difference.
bool reference_allows_any(const Acls& acls, const AccessPolicy& policy, AccessQuestion question);

}  // namespace millrace::controller
