#pragma once

#include <vector>

#include "base/settings/properties.h"
#include "base/settings/settings.h"
#include "node/config/listeners.h"
#include "node/tls/tls_options.h"

namespace millrace::node {

/// How a listener speaks TLS: its own settings, else the general ones. Requires: it has TLS.
/// Errors: kInvalidConfig with a sentence that begins with the name of the setting. Looks at no
/// file.
Result<TlsOptions> make_tls_options(const Settings& settings, const ListenerSpec& listener);

/// A setting of TLS that nobody knows, such as a ssl.client.auth with a typing error, would leave a
/// listener open. Errors: kInvalidConfig with the source of the setting and the nearest known one.
Status check_tls_names(const std::vector<Property>& properties);

}  // namespace millrace::node
