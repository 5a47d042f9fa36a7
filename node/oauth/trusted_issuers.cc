#include "node/oauth/trusted_issuers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "security/web/json_text.h"

namespace millrace::node {

void TrustedIssuers::start(const ProvidersByListener& providers, const Clock& clock) {
  struct NamedIssuer {
    const ProviderOptions* options = nullptr;
    std::vector<std::string> listeners;
  };
  std::map<std::string, NamedIssuer> named;
  for (const auto& [listener, issuers] : providers) {
    for (const ProviderOptions& options : issuers) {
      if (options.name.empty()) {
        listeners_[listener].providers[options.claims.issuer] =
            &providers_.emplace_back(listener, options, clock);
      } else {
        named[options.name].options = &options;
        named[options.name].listeners.push_back(listener);
      }
    }
  }
  for (const auto& [name, issuer] : named) {
    providers_.emplace_back(fmt::format("{}", fmt::join(issuer.listeners, ",")), *issuer.options,
                            clock, kWaitingTokenBytesMax / named.size());
    for (const std::string& listener : issuer.listeners) {
      listeners_[listener].providers[issuer.options->claims.issuer] = &providers_.back();
      listeners_[listener].has_named_issuers = true;
    }
  }
}

void TrustedIssuers::stop() {
  // A fetch takes a moment to notice that it is cancelled, and those moments must not add up.
  for (IdentityProvider& provider : providers_) provider.request_stop();
  for (IdentityProvider& provider : providers_) provider.stop();
}

Result<IdentityProvider*> TrustedIssuers::Listener::provider_for(const std::string& token) const {
  ASSIGN_OR_RETURN(const std::string issuer, oauth::read_unverified_issuer(token));
  if (const auto found = providers.find(issuer); found != providers.end()) return found->second;
  return fail(ErrorCode::kPermission,
              fmt::format("the token's issuer '{}' is not sasl.oauthbearer.expected.issuer{}",
                          web::printable(issuer),
                          has_named_issuers ? " or one of sasl.oauthbearer.issuers" : ""));
}

void TrustedIssuers::validate(const std::string& listener, std::string token,
                              IdentityProvider::Done done) {
  if (const auto provider = listeners_.at(listener).provider_for(token)) {
    (*provider)->validate(std::move(token), std::move(done));
  } else {
    std::move(done)(fail(provider.error()));
  }
}

std::vector<IdentityProvider::Stats> TrustedIssuers::stats() const {
  std::vector<IdentityProvider::Stats> all;
  for (const auto& [name, listener] : listeners_) {
    for (const auto& [issuer, provider] : listener.providers)
      all.emplace_back(provider->stats()).listener = name;
  }
  return all;
}

std::optional<std::string> TrustedIssuers::describe_missing_keys() const {
  std::string text;
  for (const IdentityProvider& provider : providers_) {
    const IdentityProvider::Stats each = provider.stats();
    if (each.keys > 0) continue;
    text += fmt::format("listener {} has no keys to check tokens{} with; ", each.listener,
                        each.issuer.empty() ? "" : " of issuer " + each.issuer);
  }
  if (text.empty()) return std::nullopt;
  return text + "the log has the cause";
}

}  // namespace millrace::node
