#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>

#include "cli/client/token_source.h"

namespace millrace::cli {

struct TokenOptions {
  std::string url;  // of the identity provider's token endpoint, or of a file with the token
  std::string client_id;
  std::string client_secret;
  std::string scope;
  std::string ca_file;
  std::string
      encodes_credentials{};  // "true": as RFC 6749, 2.3.1 demands; not all providers decode them
};

/// Gets access tokens for OAUTHBEARER: from the identity provider by the client credentials grant
/// (RFC 6749, 4.4), or from a file that another program renews. Any thread.
class ProviderTokens final : public TokenSource {
 public:
  explicit ProviderTokens(TokenOptions options) : options_(std::move(options)) {}

  /// Problems: an option is missing or invalid.
  static Answer<void> check(const TokenOptions& options);

  /// Reads a file each time, and reuses a provider's token for half of its lifetime.
  Answer<AccessToken> token(const std::string& servers) override;

 private:
  [[nodiscard]] Answer<AccessToken> read_file() const;
  [[nodiscard]] Answer<AccessToken> request_token() const;
  [[nodiscard]] Problem no_token(const std::string& cause, std::string hint) const;

  const TokenOptions options_;
  std::mutex mutex_;  // guards all below
  std::optional<AccessToken> cached_;
  std::chrono::system_clock::time_point renew_at_;
};

}  // namespace millrace::cli
