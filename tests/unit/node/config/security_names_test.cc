#include "node/config/security_names.h"

#include <fmt/format.h>

#include "node/config/node_config.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

Result<NodeConfig> config_with(const char* listeners, const char* name, const char* value) {
  return make_node_config({{"listeners", listeners, "f:1"},
                           {"ssl.keystore.location", "/a.pem", "f:2"},
                           {"ssl.truststore.location", "/b.pem", "f:3"},
                           {name, value, "f:4"}});
}

TEST_CASE("a mistake in a security setting stops a secured node, and no other") {
  const std::pair<const char*, const char*> mistakes[] = {
      {"listener.name.SSL.ssl.client.auth", "required"},
      {"listener.name.sll.ssl.client.auth", "required"},
      {"listener.name.ssl.client.auth", "required"},
      {"ssl.client.auth", "yes"},
      {"sasl.enabled.mechanism", "SCRAM-SHA-512"},
      {"principal.builder.class", "a.B"},
      {"listener.name.ssl.principal.builder.class", "a.B"},
      {"listener.name.ssl.ssl.engine.factory.class", "a.B"},
      {"sasl.server.callback.handler.class", "a.B"},
      {"connections.max.reauth.ms", ""}};
  for (const auto& [name, value] : mistakes) {
    const auto secured = config_with("SSL://:9093", name, value);
    REQUIRE_FALSE(secured);
    REQUIRE(secured.error().message.starts_with("f:4: "));
    REQUIRE_FALSE(config_with("SASL_PLAINTEXT://:9093", name, value));
    REQUIRE_OK(config_with("PLAINTEXT://:9092", name, value));
  }
}

/// Everything that the security settings decide.
std::string security_of(const NodeConfig& config) {
  std::string text = fmt::format("{} {}", config.sasl.failed_authentication_delay.count(),
                                 config.access.has_value());
  if (config.access)
    text +=
        fmt::format("{} {}", config.access->super_users.size(), config.access->allow_without_acls);
  for (const auto& listener : config.listeners.clients) {
    const TlsOptions& tls = listener.tls.value();
    for (const auto* store : {&tls.key_store, &tls.trust_store})
      text += store->file + store->pem + store->password + store->key_password;
    text += fmt::format("{} {} {} {}", static_cast<int>(tls.client_auth), tls.allows_tls12,
                        tls.allows_tls13, tls.cipher_suites.size());
    if (tls.principal_rules) text += tls.principal_rules->name_of("CN=a").value_or("");
  }
  for (const auto& [name, sasl] : config.sasl.listeners)
    text += fmt::format("{} {} {}", sasl.mechanisms.size(), sasl.plain_users.size(),
                        sasl.session_lifetimes.size());
  return text;
}

TEST_CASE("every security setting that a node accepts has an effect, or a warning") {
  const std::map<std::string_view, std::string> values{
      {"ssl.client.auth", "requested"},
      {"ssl.enabled.protocols", "TLSv1.3"},
      {"ssl.principal.mapping.rules", "RULE:.*/b/"},
      {"sasl.enabled.mechanisms", "PLAIN"},
      {"sasl.jaas.config", "PlainLoginModule required user_a=\"b\";"},
      {"super.users", "User:a"},
      {"allow.everyone.if.no.acl.found", "true"},
      {"authorizer.class.name", ""}};
  const auto make = [](const std::string& name, const std::string& value) {
    return make_node_config({{"listeners", "SSL://:9093,SASL_SSL://:9094", "f:1"},
                             {"ssl.keystore.location", "/a.pem", "f:2"},
                             {"ssl.truststore.location", "/b.pem", "f:3"},
                             {"ssl.client.auth", "required", "f:4"},
                             {"authorizer.class.name",
                              "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "f:5"},
                             {name, value, "f:6"}});
  };
  const NodeConfig usual = make("num.partitions", "1").value();
  for (const SettingSpec& spec : all_settings()) {
    const bool is_security = is_security_setting(spec.name) || values.contains(spec.name);
    if (!is_security || spec.name.ends_with("store.type"))
      continue;  // a store's type is detected from its content
    for (const std::string prefix :
         {"", "listener.name.ssl.", "listener.name.ssl.plain.", "listener.name.sasl_ssl.plain.",
          "listener.name.sasl_ssl.scram-sha-512."}) {
      const std::string name = prefix + std::string(spec.name);
      CAPTURE(name);
      const auto config = make(name, values.contains(spec.name) ? values.at(spec.name) : "7");
      if (!config || security_of(*config) != security_of(usual)) continue;
      REQUIRE(std::ranges::any_of(config->warnings, [&](const std::string& each) {
        return each.find(name) != std::string::npos;
      }));
    }
  }
}

TEST_CASE("security settings of Kafka's usual files are accepted") {
  const std::pair<const char*, const char*> usual[] = {
      {"listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config", "ScramLoginModule required;"},
      {"listener.name.sasl_ssl.max.connections", "5"},
      {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
      {"sasl.kerberos.service.name", "kafka"},
      {"principal.builder.class",
       "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"}};
  for (const auto& [name, value] : usual) REQUIRE_OK(config_with("SASL_SSL://:9093", name, value));
  const auto config =
      config_with("SSL://:9093,SASL_SSL://:9094", "ssl.client.auth", "REQUIRED").value();
  for (const auto& each : config.listeners.clients)
    REQUIRE((each.tls->client_auth == ClientAuth::kRequired) == (each.name == "SSL"));
  REQUIRE(
      config.warnings.back().starts_with("ssl.client.auth does not apply to listener SASL_SSL"));
}

}  // namespace
}  // namespace millrace::node
