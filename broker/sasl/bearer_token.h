#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"

namespace millrace::broker {

/// The longest first message of OAUTHBEARER. It fits the limit for requests before authentication.
inline constexpr std::size_t kBearerMessageBytesMax = 60 << 10;

/// The client's first message of SASL/OAUTHBEARER (RFC 7628), without its extensions.
struct BearerMessage {
  std::string authorization_id;  // usually empty
  std::string token;             // secret
};

/// Errors: kMalformed. Error messages never quote the token.
Result<BearerMessage> parse_bearer_message(std::string_view message);

/// An access token for the node to validate with the identity provider of a listener. Secret.
struct BearerTokenJob {
  std::uint64_t token = 0;  // of the pending request
  std::string listener;
  std::string access_token;
};

struct BearerTokenChecked {
  struct Identity {
    std::string user;
    Duration lifetime;  // of the session
  };

  std::uint64_t token = 0;
  /// An error names the reason for which the access token is refused. The client may see it.
  /// kIo and kLimitReached mean that the token could not be checked.
  Result<Identity> identity;
};

}  // namespace millrace::broker
