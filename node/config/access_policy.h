#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/settings/settings.h"
#include "controller/metadata/acl_rules.h"

namespace millrace::node {

/// Nothing where the node has no authorizer. Errors: kInvalidConfig; the message begins with the
/// setting's name and a colon.
Result<std::optional<controller::AccessPolicy>> access_policy_of(const Settings& settings);

/// About settings of access control that are valid, but hardly what was meant.
std::vector<std::string> access_warnings(const Settings& settings);

}  // namespace millrace::node
