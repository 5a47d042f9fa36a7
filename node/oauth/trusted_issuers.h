#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/oauth/identity_provider.h"

namespace millrace::node {

/// Passes each access token to the provider of its issuer, if the listener trusts that issuer. Each
/// provider has its own thread, keys and waiting tokens, so a slow one delays no other. Listeners
/// share the provider of a named issuer. Owned by the ClientService. After start(), any thread may
/// call it.
class TrustedIssuers {
 public:
  /// Starts the providers' threads. `clock` outlives this object.
  void start(const ProvidersByListener& providers, const Clock& clock);
  /// Ends the threads, and drops the tokens that wait.
  void stop();

  /// As IdentityProvider::validate(). Requires: the listener has OAUTHBEARER.
  void validate(const std::string& listener, std::string token, IdentityProvider::Done done);

  /// Returns an entry for each issuer of each listener.
  [[nodiscard]] std::vector<IdentityProvider::Stats> stats() const;
  /// Returns the warning for /readyz if an issuer has no keys.
  [[nodiscard]] std::optional<std::string> describe_missing_keys() const;

 private:
  struct Listener {
    std::map<std::string, IdentityProvider*> providers;  // by the claim iss
    bool has_named_issuers = false;

    [[nodiscard]] Result<IdentityProvider*> provider_for(const std::string& token) const;
  };

  std::deque<IdentityProvider> providers_;
  std::map<std::string, Listener> listeners_;
};

}  // namespace millrace::node
