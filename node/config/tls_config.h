#pragma once

#include "base/settings/settings.h"
#include "node/config/listeners.h"
#include "node/tls/tls_options.h"

namespace millrace::node {

/// How a listener speaks TLS: its own settings, else the general ones. Requires: it has TLS.
/// Errors: kInvalidConfig with a sentence that begins with the name of the setting. Looks at no
/// file.
Result<TlsOptions> make_tls_options(const Settings& settings, const ListenerSpec& listener);

}  // namespace millrace::node
