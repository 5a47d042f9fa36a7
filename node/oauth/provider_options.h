#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "security/oauth/claims.h"

namespace millrace::node {

/// An identity provider of a listener with OAUTHBEARER. Only the node's own configuration can name
/// it.
struct ProviderOptions {
  std::string keys_url;
  std::string ca_file{};
  Duration refresh_interval = std::chrono::hours(1);
  Duration retry_backoff = std::chrono::milliseconds(100);
  Duration retry_backoff_max = std::chrono::seconds(10);
  oauth::ClaimRules claims{};
  std::string name{};  // in sasl.oauthbearer.issuers; empty for a listener's default issuer
};
/// A named issuer has the same options at each listener that trusts it.
using ProvidersByListener = std::map<std::string, std::vector<ProviderOptions>>;

}  // namespace millrace::node
