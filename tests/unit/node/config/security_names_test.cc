#include "node/config/security_names.h"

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
      config.warnings.back().starts_with("ssl.client.auth does not hold for listener SASL_SSL"));
}

}  // namespace
}  // namespace millrace::node
