#include "node/config/sasl_settings.h"

#include "node/config/provider_settings.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using broker::SaslMechanism;
using namespace std::chrono_literals;
using Users = std::map<std::string, std::string, std::less<>>;

const std::vector<ListenerSpec> kListeners{{"OPEN", "PLAINTEXT", {}, {}},
                                           {"INSIDE", "SASL_PLAINTEXT", {}, {}},
                                           {"OUTSIDE", "SASL_SSL", {}, {}}};

Settings with(const std::vector<std::pair<std::string, std::string>>& values) {
  Settings settings;
  for (const auto& [name, value] : values) REQUIRE_OK(settings.set(name, value));
  return settings;
}

TEST_CASE("comments in sasl.jaas.config are skipped") {
  const auto users = parse_plain_users(
                         "/* who's in */ PlainLoginModule required// user_old=\"x\"\n "
                         "user_a=\"b//c\" /* ; */; // end")
                         .value();
  REQUIRE(users == decltype(users){{"a", "b//c"}});
}

TEST_CASE("SASL settings: without any, listeners with SASL have every mechanism") {
  const auto config = sasl_config_of(Settings(), kListeners);
  REQUIRE_OK(config);
  REQUIRE(config->listeners.size() == 2);
  const auto& inside = config->listeners.at("INSIDE");
  REQUIRE(inside.mechanisms == std::vector{SaslMechanism::kScramSha256, SaslMechanism::kScramSha512,
                                           SaslMechanism::kPlain});
  REQUIRE(inside.plain_users.empty());
  REQUIRE(inside.session_lifetimes.empty());
  REQUIRE(config->failed_authentication_delay == 100ms);
  const auto warnings = sasl_warnings(*config, kListeners);
  REQUIRE(warnings.size() == 1);
  REQUIRE(warnings[0].find("INSIDE") != std::string::npos);
  REQUIRE(warnings[0].find("passwords of PLAIN") != std::string::npos);
}

TEST_CASE("SASL settings: per-listener settings take precedence") {
  const auto config =
      sasl_config_of(with({{"sasl.enabled.mechanisms", "PLAIN"},
                           {"sasl.jaas.config", "x.PlainLoginModule required user_all=\"1\";"},
                           {"connections.max.reauth.ms", "1000"},
                           {"listener.name.outside.sasl.enabled.mechanisms", "SCRAM-SHA-512"},
                           {"listener.name.outside.plain.sasl.jaas.config",
                            "x.PlainLoginModule required user_own=\"2\";"},
                           {"listener.name.outside.connections.max.reauth.ms", "0"},
                           {"connection.failed.authentication.delay.ms", "5"}}),
                     kListeners);
  REQUIRE_OK(config);
  const auto& inside = config->listeners.at("INSIDE");
  const auto& outside = config->listeners.at("OUTSIDE");
  REQUIRE(inside.mechanisms == std::vector{SaslMechanism::kPlain});
  REQUIRE(inside.plain_users == Users{{"all", "1"}});
  REQUIRE(inside.session_lifetime_max(inside.mechanisms.front()) == 1s);
  REQUIRE(outside.mechanisms == std::vector{SaslMechanism::kScramSha512});
  REQUIRE(outside.plain_users == Users{{"own", "2"}});
  REQUIRE(outside.session_lifetimes.empty());
  REQUIRE(config->failed_authentication_delay == 5ms);
}

TEST_CASE("SASL settings: OAUTHBEARER needs a valid URL, an issuer and an audience") {
  const std::string prefix = "listener.name.outside.oauthbearer.sasl.oauthbearer.";
  const Settings complete = with({{"listener.name.outside.sasl.enabled.mechanisms", "OAUTHBEARER"},
                                  {prefix + "jwks.endpoint.url", "http://provider.test/keys"},
                                  {prefix + "expected.issuer", "provider"},
                                  {"sasl.oauthbearer.expected.audience", "a, b"}});
  const auto sasl = sasl_config_of(complete, kListeners).value();
  const auto providers = providers_of(complete, sasl).value();
  REQUIRE(providers.size() == 1);
  REQUIRE(providers.at("OUTSIDE").at(0).claims == oauth::ClaimRules{"provider", {"a", "b"}});
  REQUIRE(provider_warnings(providers).size() == 1);
  const std::pair<const char*, const char*> cases[] = {
      {"jwks.endpoint.url", ""},           {"jwks.endpoint.url", "ldap://provider.test"},
      {"jwks.endpoint.url", "/keys.json"}, {"expected.issuer", ""},
      {"jwt.validator.class", "a.Strict"}, {"expected.audience", ","}};
  for (const auto& [key, value] : cases) {
    Settings settings = complete;
    REQUIRE_OK(settings.set(prefix + key, value));
    const auto refused = providers_of(settings, sasl);
    REQUIRE_ERROR(refused, ErrorCode::kInvalidConfig);
    REQUIRE(refused.error().message.starts_with(prefix + key));
  }
}

TEST_CASE("SASL settings: unsupported values keep the node from starting") {
  const std::pair<std::string, const char*> kCases[] = {
      {"GSSAPI", "sasl.enabled.mechanisms: GSSAPI does not exist here"},
      {"PLAIN,AWS_MSK_IAM", "AWS_MSK_IAM does not exist here"},
      {"", "no client could authenticate at INSIDE"}};
  for (const auto& [value, reason] : kCases) {
    const auto settings = with({{"sasl.enabled.mechanisms", value}});
    const auto config = sasl_config_of(settings, kListeners);
    REQUIRE_FALSE(config);
    REQUIRE(config.error().message.find(reason) != std::string::npos);
    // Without a SASL listener, the same settings cause no error.
    REQUIRE_OK(sasl_config_of(settings, {kListeners[0]}));
  }
}

TEST_CASE("SASL settings: users in a line of JAAS") {
  const std::pair<std::string, Users> kCases[] = {
      {"org.apache.kafka.common.security.plain.PlainLoginModule required\n  username=\"admin\" "
       "password=\"x\" user_admin=\"a b;c\" user_ann='say \"hi\"' user_bob=\"\\\"\\\\\" ;",
       {{"admin", "a b;c"}, {"ann", "say \"hi\""}, {"bob", "\"\\"}}},
      {"PlainLoginModule required;", {}},
      {"PlainLoginModule required user_a = \"x\";", {{"a", "x"}}},
      {"ScramLoginModule required username=\"admin\" user_no=\"1\";", {}},
  };
  for (const auto& [text, users] : kCases) {
    const auto parsed = parse_plain_users(text);
    REQUIRE_OK(parsed);
    REQUIRE(*parsed == users);
  }
}

TEST_CASE("SASL settings: a broken line of JAAS is refused without its secrets") {
  for (const char* text :
       {"", ";", "PlainLoginModule required user_ann=a pencil;",
        "PlainLoginModule required user_ann=\"pencil\"",
        "PlainLoginModule required user_ann=\"pencil;",
        "PlainLoginModule required user_=\"pencil\";", "PlainLoginModule required user_ann=;"}) {
    CAPTURE(text);
    const auto parsed = parse_plain_users(text);
    REQUIRE_FALSE(parsed);
    REQUIRE(parsed.error().message.find("pencil") == std::string::npos);
  }
}

}  // namespace
}  // namespace millrace::node
