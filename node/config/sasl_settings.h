#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/settings/settings.h"
#include "broker/sasl/sasl_config.h"
#include "node/config/listeners.h"

namespace millrace::node {

/// Returns the SASL configuration of the listeners that use SASL, without the process's secret,
/// which is not a setting. Errors: kInvalidConfig with a sentence that begins with the setting.
Result<broker::SaslConfig> sasl_config_of(const Settings& settings,
                                          const std::vector<ListenerSpec>& listeners);

/// Returns the name of the setting that applies to a mechanism: Kafka's per-mechanism name, or else
/// the listener's.
std::string mechanism_setting_name(const Settings& settings, std::string_view listener,
                                   broker::SaslMechanism mechanism, std::string_view key);

/// Returns a warning for each listener that uses SASL without TLS.
std::vector<std::string> sasl_warnings(const broker::SaslConfig& config,
                                       const std::vector<ListenerSpec>& listeners);

/// Returns the user_NAME="PASSWORD" entries of a JAAS line for PLAIN; other login modules have no
/// users. Errors: kInvalidConfig; messages never quote the text, which is secret.
Result<std::map<std::string, std::string, std::less<>>> parse_plain_users(std::string_view jaas);

}  // namespace millrace::node
