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
  bool waives_audience = false;                  // only without `audiences`
  std::string subject_prefix{};                  // the value of `user_claim` has to begin with it
  std::string user_prefix{};                     // is put in front of that value
  std::vector<std::string> reserved_prefixes{};  // of the users of other issuers
  std::string setting_prefix = "sasl.oauthbearer.";  // of the settings that errors name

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

/// Returns the issuer that a token claims to have. It may only select the keys and the rules with
/// which the token is checked. Errors: kPermission.
Result<std::string> read_unverified_issuer(std::string_view token);

}  // namespace millrace::oauth
