#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/settings/settings.h"
#include "controller/metadata/acl_rules.h"

namespace millrace::node {

/// Returns nothing if the node has no authorizer. Errors: kInvalidConfig; the message begins with
/// the setting's name and a colon.
Result<std::optional<controller::AccessPolicy>> access_policy_of(const Settings& settings);

/// Returns warnings about access control settings that are valid, but probably a mistake.
std::vector<std::string> access_warnings(const Settings& settings);

}  // namespace millrace::node
