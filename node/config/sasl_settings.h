#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/settings/settings.h"
#include "broker/sasl/sasl_config.h"
#include "node/config/listeners.h"
#include "node/oauth/provider_options.h"

namespace millrace::node {

/// Returns the SASL configuration of the listeners that use SASL, without the process's secret,
/// which is not a setting. Errors: kInvalidConfig with a sentence that begins with the setting.
Result<broker::SaslConfig> sasl_config_of(const Settings& settings,
                                          const std::vector<ListenerSpec>& listeners);

/// Returns the identity provider of each listener that has OAUTHBEARER. Errors: kInvalidConfig with
/// a sentence that begins with the setting; the URL, the issuer and the audience are required.
Result<ProvidersByListener> providers_of(const Settings& settings, const broker::SaslConfig& sasl);

/// Returns a warning for each provider whose keys are fetched without TLS.
std::vector<std::string> provider_warnings(const ProvidersByListener& providers);

/// Returns a warning for each listener that uses SASL without TLS.
std::vector<std::string> sasl_warnings(const broker::SaslConfig& config,
                                       const std::vector<ListenerSpec>& listeners);

/// Returns the user_NAME="PASSWORD" entries of a JAAS line for PLAIN; other login modules have no
/// users. Errors: kInvalidConfig; messages never quote the text, which is secret.
Result<std::map<std::string, std::string, std::less<>>> parse_plain_users(std::string_view jaas);

}  // namespace millrace::node
