#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/settings/settings.h"
#include "broker/sasl/sasl_config.h"
#include "node/oauth/provider_options.h"

namespace millrace::node {

/// The most named issuers of all listeners together. Each has a thread.
inline constexpr std::size_t kNamedIssuersMax = 64;

/// Returns the identity providers of each listener that has OAUTHBEARER. The users of a named
/// issuer are disjoint from those of every other issuer of the node, and from super.users. Errors:
/// kInvalidConfig with a sentence that begins with the setting.
Result<ProvidersByListener> providers_of(const Settings& settings, const broker::SaslConfig& sasl);

/// Returns a warning for each provider whose keys are fetched without TLS.
std::vector<std::string> provider_warnings(const ProvidersByListener& providers);

}  // namespace millrace::node
