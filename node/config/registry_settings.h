#pragma once

#include <optional>

#include "base/settings/settings.h"
#include "inspect/schema_registry.h"

namespace millrace::node {

/// Returns the console's schema registry, or nothing if the node has none.
std::optional<inspect::RegistryOptions> registry_of(const Settings& settings);
/// Errors: kInvalidConfig.
Status check_registry(const Settings& settings);

}  // namespace millrace::node
