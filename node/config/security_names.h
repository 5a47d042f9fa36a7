#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/settings/properties.h"
#include "node/config/listeners.h"
#include "node/oauth/provider_options.h"

namespace millrace::node {

/// Whether the setting matters only to listeners with TLS or SASL.
bool is_security_setting(std::string_view name);

/// Rejects a setting that, if it were ignored, would leave a listener less secure than intended:
/// one with a typo in its name or its listener's name, or one that names Java code. Errors:
/// kInvalidConfig.
Status check_security_name(const Property& property, const ListenerMap& listeners);

/// Returns a warning if a per-listener setting is valid, but its listener never reads it.
std::optional<std::string> why_never_read(const Property& property, const ListenerMap& listeners);

/// Returns a warning if the property is a setting of OAUTHBEARER that none of the providers uses.
std::optional<std::string> why_no_provider_reads(const Property& property,
                                                 const ProvidersByListener& providers);

}  // namespace millrace::node
