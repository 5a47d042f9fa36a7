#include "node/config/provider_settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/settings/issuer_setting.h"
#include "node/config/node_config.h"
#include "tests/support/catch.h"
#include "tests/support/contains.h"

namespace millrace::node {
namespace {

/// Listeners A and B trust the default issuer, shop and staff. In `changes`, a leading dot stands
/// for "sasl.oauthbearer.".
Result<NodeConfig> config_with_issuers(SettingMap changes) {
  changes.insert({{"listeners", "A://:9093,B://:9094"},
                  {"listener.security.protocol.map", "A:SASL_PLAINTEXT,B:SASL_PLAINTEXT"},
                  {"sasl.enabled.mechanisms", "OAUTHBEARER"},
                  {".jwks.endpoint.url", "file:///main"},
                  {".expected.issuer", "main"},
                  {".expected.audience", "kafka"},
                  {".issuers", "shop,staff"},
                  {".issuer.shop.jwks.endpoint.url", "file:///shop"},
                  {".issuer.shop.expected.issuer", "aws"},
                  {".issuer.shop.expected.audience", "millrace"},
                  {".issuer.shop.subject.prefix", "arn:aws:iam::1:"},
                  {".issuer.staff.jwks.endpoint.url", "file:///staff"},
                  {".issuer.staff.expected.issuer", "login"},
                  {".issuer.staff.allow.unverified.audience", "true"},
                  {".issuer.staff.user.prefix", "staff:"}});
  std::vector<Property> properties;
  for (const auto& [key, value] : changes)
    properties.push_back({key.starts_with('.') ? "sasl.oauthbearer" + key : key, value, "f"});
  return make_node_config(properties);
}

std::string warnings_with_issuers(const SettingMap& changes) {
  return fmt::format("{}", fmt::join(config_with_issuers(changes).value().warnings, "\n"));
}

TEST_CASE("issuer settings: a named issuer inherits nothing") {
  const auto config = config_with_issuers({{".allow.unverified.audience", "true"},
                                           {".sub.claim.name", "azp"},
                                           {".clock.skew.seconds", "900"},
                                           {".jwks.endpoint.ca.location", "/ca"}})
                          .value();
  const auto& providers = config.identity_providers.at("A");
  REQUIRE(providers.at(1).claims ==
          oauth::ClaimRules{.issuer = "aws",
                            .audiences = {"millrace"},
                            .subject_prefix = "arn:aws:iam::1:",
                            .setting_prefix = "sasl.oauthbearer.issuer.shop."});
  REQUIRE(providers.at(1).ca_file.empty());
  REQUIRE(providers.at(2).claims.audiences.empty());
}

TEST_CASE("issuer settings: a prefix is also reserved at listeners without its issuer") {
  const auto config =
      config_with_issuers({{"listener.name.a.sasl.oauthbearer.issuers", ""}}).value();
  const auto& providers = config.identity_providers.at("A");
  REQUIRE(providers.size() == 1);
  REQUIRE(providers[0].claims.reserved_prefixes ==
          std::vector<std::string>{"arn:aws:iam::1:", "staff:"});
}

TEST_CASE("issuer settings: mistakes keep the node from starting") {
  const std::pair<SettingMap, const char*> cases[] = {
      {{{".issuers", "shop,other"}}, "remove other from sasl.oauthbearer.issuers"},
      {{{".issuers", "shop,shop"}}, "listed twice"},
      {{{".issuers", "https://a.test"}}, "is not a name"},
      {{{".issuers", std::string(kIssuerNameBytesMax + 1, 'a')}}, "is not a name"},
      {{{".expected.issuer", ""}}, "sasl.oauthbearer.expected.issuer: listener A"},
      {{{".issuer.shop.expected.audience", ""}, {".allow.unverified.audience", "true"}},
       "issuer.shop.allow.unverified.audience=true"},
      {{{".issuer.shop.jwks.endpoint.url", "/keys"}}, "issuer.shop.jwks.endpoint.url: "},
      {{{".issuer.shop.clock.skew.seconds", "soon"}}, "'soon' is not a valid value"},
      {{{".issuer.staff.expected.audiences", "a"}}, "not a setting of an issuer"},
      {{{"listener.name.a.sasl.oauthbearer.issuer.staff.expected.audience", "a"}},
       "not a setting of an issuer"},
      {{{".issuer.shop.expected.issuer", "main"}}, "has the same value"},
      {{{".issuer.shop.expected.issuer", "login"}}, "has the same value"},
      {{{".issuer.shop.subject.prefix", ""}}, "could name any user"},
      {{{".issuer.shop.subject.prefix", "CN="}}, "unrelated names"},
      {{{".issuer.shop.subject.prefix", "arn:aws:iam::"}}, "every AWS account"},
      {{{".issuer.shop.subject.prefix", "staff:"}}, "overlaps"},
      {{{".issuer.shop.subject.prefix", "staff:a/"},
        {".issuers", "shop"},
        {"listener.name.b.sasl.oauthbearer.issuers", "staff"}},
       "overlaps"},
      {{{".subject.prefix", "arn:"}}, "overlaps"},
      {{{".subject.prefix", "staff:a"}}, "overlaps"},
      {{{".user.prefix", "main:"}}, "keep their names"},
      {{{"super.users", "User:admin;User:staff:ann"}}, "could name User:staff:ann"}};
  for (const auto& [changes, reason] : cases) {
    CAPTURE(reason);
    const auto config = config_with_issuers(changes);
    REQUIRE_FALSE(config);
    REQUIRE_CONTAINS(config.error().message, reason);
  }
}

TEST_CASE("issuer settings: unused and unsafe ones cause a warning") {
  REQUIRE(warnings_with_issuers({}).find("oauthbearer") == std::string::npos);
  REQUIRE_CONTAINS(warnings_with_issuers({{".issuers", "shop"}}),
                   "staff.user.prefix has no effect");
  REQUIRE_CONTAINS(warnings_with_issuers({{".expected.issuer", ""}, {".jwks.endpoint.url", ""}}),
                   "sasl.oauthbearer.expected.audience has no effect");
  REQUIRE_CONTAINS(warnings_with_issuers({{".issuer.shop.jwks.endpoint.url", "http://a.test"}}),
                   "use https in sasl.oauthbearer.issuer.shop.");
}

TEST_CASE("issuer settings: the number of issuers is limited for the whole node") {
  SettingMap changes;
  for (std::size_t i = 0; i < kNamedIssuersMax; ++i) {
    changes[".issuers"] += fmt::format("{},", i);
    for (const char* key :
         {"jwks.endpoint.url", "expected.issuer", "expected.audience", "user.prefix"})
      changes[fmt::format(".issuer.{}.{}", i, key)] = fmt::format("file:///{}/", i);
  }
  REQUIRE_OK(config_with_issuers(changes));
  changes["listener.name.b.sasl.oauthbearer.issuers"] = "shop";
  const auto config = config_with_issuers(changes);
  REQUIRE_FALSE(config);
  REQUIRE_CONTAINS(config.error().message, "at most 64 named issuers, not 65");
}

}  // namespace
}  // namespace millrace::node
