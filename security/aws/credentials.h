#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"

namespace millrace::aws {

/// Secret. The key id and the token have only printable ASCII.
struct Credentials {
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token{};
  std::optional<TimestampMs> expires_at{};
  std::string source{};  // for messages: "the instance profile"
  /// Set if STS has issued one for these keys; `expires_at` is then that of this token.
  std::string web_identity_token{};
};

/// Returns a field of a response; empty if the response lacks it.
using ResponseField = std::function<std::string(const char* name)>;

/// Errors of all three: kMalformed.
Result<TimestampMs> expiration_in(const ResponseField& field);
Result<Credentials> temporary_credentials(const ResponseField& field, const char* token_field);
Result<Credentials> checked_for_headers(Credentials credentials);

/// Returns a server's message without the secrets that it may repeat, `token` included.
std::string without_secrets(const std::string& message, const Credentials& credentials,
                            const std::string& token = "");

}  // namespace millrace::aws
