#include "security/oauth/claims.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "security/web/json_text.h"

namespace millrace::oauth {
namespace {

using ClaimSeconds = std::chrono::duration<double>;

/// A client re-authenticates shortly before its session ends, and may do so once a second. So a
/// token that is valid only because of the clock skew still gets a session of this length.
constexpr ClaimSeconds kSessionLifetimeMin{2};
constexpr ClaimSeconds kSessionLifetimeMax = std::chrono::years(10);

tl::unexpected<Error> refuse_claims(std::string reason) {
  return fail(ErrorCode::kPermission, std::move(reason));
}

Status check_issuer_and_audience(const nlohmann::json& claims, const ClaimRules& rules) {
  if (const std::string issuer = web::string_member(claims, "iss"); issuer != rules.issuer) {
    return refuse_claims(fmt::format(
        "the token's issuer '{}' is not sasl.oauthbearer.expected.issuer", web::printable(issuer)));
  }
  if (rules.waives_audience && rules.audiences.empty()) return {};
  const auto is_expected = [&](const nlohmann::json& value) {
    return value.is_string() && std::ranges::count(rules.audiences, value.get<std::string>()) > 0;
  };
  const auto audience = claims.find("aud");
  if (audience == claims.end()) return refuse_claims("the token has no audience (aud)");
  if (audience->is_array() ? std::any_of(audience->begin(), audience->end(), is_expected)
                           : is_expected(*audience))
    return {};
  return refuse_claims(
      fmt::format("the token's audience {} is not in sasl.oauthbearer.expected.audience",
                  web::printable(audience->dump())));
}

/// Returns the time from now until the moment in a claim.
Result<ClaimSeconds> time_until(const nlohmann::json& claims, const char* name, TimestampMs now) {
  const auto claim = claims.find(name);
  if (claim == claims.end() || !claim->is_number())
    return refuse_claims(fmt::format("the token needs a number in its claim {}", name));
  return ClaimSeconds(claim->get<double>()) - std::chrono::milliseconds(now.value());
}

Result<Duration> remaining_lifetime(const nlohmann::json& claims, Duration skew, TimestampMs now) {
  for (const char* name : {"iat", "nbf"}) {
    if (name == std::string_view("nbf") && !claims.contains(name)) continue;
    ASSIGN_OR_RETURN(const ClaimSeconds until_valid, time_until(claims, name, now));
    if (until_valid <= skew) continue;
    return refuse_claims(fmt::format(
        "the token is from the future: its claim {} is {:.0f} s ahead of the node's clock", name,
        until_valid.count()));
  }
  ASSIGN_OR_RETURN(const ClaimSeconds until_expiry, time_until(claims, "exp", now));
  if (until_expiry <= -skew)
    return refuse_claims(fmt::format("the token has expired {:.0f} s ago", -until_expiry.count()));
  return std::chrono::duration_cast<Duration>(
      std::clamp(until_expiry, kSessionLifetimeMin, kSessionLifetimeMax));
}

Result<std::string> user_in(const nlohmann::json& claims, const std::string& claim) {
  std::string user = web::string_member(claims, claim);
  if (absl::StripAsciiWhitespace(user).empty()) {
    return refuse_claims(fmt::format(
        "the token has no user name in its claim '{}' (sasl.oauthbearer.sub.claim.name)", claim));
  }
  const auto is_control = [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); };
  if (user == "*" || user.size() > kUserNameBytesMax || std::ranges::any_of(user, is_control)) {
    return refuse_claims(fmt::format(
        "the token's claim '{}' is not a valid user name, which has at most {} bytes, no control "
        "characters, and is not *",
        claim, kUserNameBytesMax));
  }
  return user;
}

}  // namespace

Result<TokenIdentity> check_claims(std::string_view payload, const ClaimRules& rules,
                                   TimestampMs now) {
  const nlohmann::json claims = web::parse_object(payload);
  if (claims.is_null()) return refuse_claims("the token's payload is not a JSON object");
  RETURN_IF_ERROR(check_issuer_and_audience(claims, rules));
  ASSIGN_OR_RETURN(const Duration lifetime, remaining_lifetime(claims, rules.clock_skew, now));
  ASSIGN_OR_RETURN(std::string user, user_in(claims, rules.user_claim));
  return TokenIdentity{std::move(user), lifetime};
}

}  // namespace millrace::oauth
