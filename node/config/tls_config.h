#pragma once

#include "base/settings/settings.h"
#include "node/config/listeners.h"
#include "node/tls/tls_options.h"

namespace millrace::node {

/// Returns a listener's TLS options from its own settings, else from the general ones. Reads no
/// file. Requires: the listener uses TLS. Errors: kInvalidConfig with a sentence that begins with
/// the name of the setting.
Result<TlsOptions> make_tls_options(const Settings& settings, const ListenerSpec& listener);

}  // namespace millrace::node
