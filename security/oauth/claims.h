#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace millrace::oauth {

/// The longest user name that a token may give.
inline constexpr std::size_t kUserNameBytesMax = 1'000;

/// What the claims of a token have to say.
struct ClaimRules {
  std::string issuer;
  std::vector<std::string> audiences;  // the token needs one of them
  std::string user_claim = "sub";
  Duration clock_skew = std::chrono::seconds(30);
  bool waives_audience = false;  // only without `audiences`

  friend bool operator==(const ClaimRules&, const ClaimRules&) = default;
};

struct TokenIdentity {
  std::string user;
  Duration lifetime;  // above 0
};

/// Checks the payload of a token whose signature was verified. Errors: kPermission with the reason,
/// which the client may see.
Result<TokenIdentity> check_claims(std::string_view payload, const ClaimRules& rules,
                                   TimestampMs now);

}  // namespace millrace::oauth
