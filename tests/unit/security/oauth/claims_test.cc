#include "security/oauth/claims.h"

#include <nlohmann/json.hpp>

#include "tests/support/catch.h"
#include "tests/support/contains.h"

namespace millrace::oauth {
namespace {

using namespace std::chrono_literals;
using nlohmann::json;

/// Checks valid claims at second 1,000, after `changes`; a null removes a claim.
Result<TokenIdentity> check_changed(const json& changes, std::string user_claim = "sub") {
  json claims{{"iss", "provider"}, {"aud", "kafka"}, {"sub", "ann"}, {"iat", 900}, {"exp", 1'060}};
  claims.merge_patch(changes);
  return check_claims(claims.dump(), {"provider", {"other", "kafka"}, std::move(user_claim)},
                      TimestampMs(1'000'000));
}

TEST_CASE("claims: a valid token gives its user for its remaining lifetime") {
  const auto identity = check_changed(json::object()).value();
  REQUIRE(identity.user == "ann");
  REQUIRE(identity.lifetime == 60s);
  REQUIRE(check_changed({{"azp", "shop"}}, "azp")->user == "shop");
  REQUIRE_OK(check_changed({{"aud", json::array({1, "x", "kafka"})}, {"nbf", 1'030}}));
  REQUIRE(check_changed({{"exp", 971}})->lifetime == 2s);
  REQUIRE(check_changed({{"exp", 1e300}})->lifetime > 24h);
}

TEST_CASE("claims: prefixes restrict the users of an issuer") {
  ClaimRules rules{.issuer = "i", .audiences = {"a"}, .reserved_prefixes = {"shop:"}};
  const auto outcome = [&](const std::string& subject) {
    const json claims{{"iss", "i"}, {"aud", "a"}, {"sub", subject}, {"iat", 0}, {"exp", 60}};
    const auto identity = check_claims(claims.dump(), rules, TimestampMs(0));
    return identity ? identity->user : identity.error().message;
  };
  REQUIRE(outcome("shop") == "shop");
  REQUIRE_CONTAINS(outcome("shop:ann"), "belongs to another issuer");
  rules.user_prefix = "staff:";
  REQUIRE(outcome("shop:ann") == "staff:shop:ann");
  REQUIRE_CONTAINS(outcome(""), "no user name");
  REQUIRE_CONTAINS(outcome(std::string(kUserNameBytesMax, 'a')), "not a valid user name");
  rules.subject_prefix = "app/";
  REQUIRE(outcome("app/a") == "staff:app/a");
  REQUIRE_CONTAINS(outcome("my-app/a"), "does not begin with");
}

TEST_CASE("claims: an invalid token is refused with the reason") {
  const std::pair<json, const char*> cases[] = {
      {{{"iss", "provider/"}}, "issuer 'provider/'"},
      {{{"iss", nullptr}}, "issuer ''"},
      {{{"aud", "web"}}, "audience \"web\""},
      {{{"aud", json::array()}}, "audience []"},
      {{{"aud", nullptr}}, "no audience"},
      {{{"exp", 969}}, "expired 31 s ago"},
      {{{"exp", nullptr}}, "claim exp"},
      {{{"exp", "1060"}}, "claim exp"},
      {{{"iat", nullptr}}, "claim iat"},
      {{{"iat", 1'031}}, "iat is 31 s ahead"},
      {{{"nbf", 1'031}}, "nbf is 31 s ahead"},
      {{{"sub", nullptr}}, "no user name"},
      {{{"sub", " "}}, "no user name"},
      {{{"sub", "*"}}, "not a valid user name"},
      {{{"sub", "a\nb"}}, "not a valid user name"},
      {{{"sub", std::string(kUserNameBytesMax + 1, 'a')}}, "not a valid user name"}};
  for (const auto& [changes, reason] : cases) {
    const auto checked = check_changed(changes);
    REQUIRE_ERROR(checked, ErrorCode::kPermission);
    REQUIRE_CONTAINS(checked.error().message, reason);
  }
  REQUIRE_ERROR(check_claims("[]", {}, TimestampMs(0)), ErrorCode::kPermission);
}

}  // namespace
}  // namespace millrace::oauth
