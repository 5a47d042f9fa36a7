#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/settings/properties.h"
#include "node/config/listeners.h"

namespace millrace::node {

/// Whether the setting matters only to listeners with TLS or SASL.
bool is_security_setting(std::string_view name);

/// Refuses a setting that would leave a listener more open than it was meant to be if it were
/// ignored: a typing error in its name or its listener's, or Java code. Errors: kInvalidConfig.
Status check_security_name(const Property& property, const ListenerMap& listeners);

/// A warning for a setting of one listener that the node takes and that this listener never reads.
std::optional<std::string> why_never_read(const Property& property, const ListenerMap& listeners);

}  // namespace millrace::node
