#include "node/config/tls_config.h"

#include "node/config/node_config.h"
#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;

Result<TlsOptions> options_of(const Pairs& pairs, const std::string& protocol = "SSL") {
  Settings settings;
  for (const auto& [key, value] : pairs) REQUIRE_OK(settings.set(key, value));
  return make_tls_options(settings, {"OUT", protocol, {"", 9093}, {"", 9093}});
}

}  // namespace

TEST_CASE("a listener takes its own settings of TLS before the general ones") {
  const auto options =
      options_of({{"ssl.keystore.location", "/general.p12"},
                  {"ssl.keystore.password", "secret"},
                  {"listener.name.out.ssl.keystore.location", "/own.p12"},
                  {"ssl.truststore.certificates", "-----BEGIN..."},
                  {"ssl.client.auth", "required"},
                  {"ssl.enabled.protocols", "TLSv1.1,TLSv1.2"},
                  {"ssl.principal.mapping.rules", "RULE:^CN=(.*?),.*$/$1/,DEFAULT"}});
  REQUIRE_OK(options);
  REQUIRE(options->listener == "OUT");
  REQUIRE(options->key_store.file == "/own.p12");
  REQUIRE(options->key_store.setting == "listener.name.out.ssl.keystore.location");
  REQUIRE(options->key_store.password == "secret");
  REQUIRE(options->client_auth == ClientAuth::kRequired);
  REQUIRE((options->allows_tls12 && !options->allows_tls13));
  REQUIRE(options->principal_rules->name_of("CN=a,O=b") == "a");
}

TEST_CASE("with SASL a certificate is asked for only by the listener's own setting") {
  const Pairs general = {{"ssl.keystore.location", "/a.pem"},
                         {"ssl.truststore.location", "/b.pem"},
                         {"ssl.client.auth", "required"}};
  const auto options = options_of(general, "SASL_SSL");
  REQUIRE_OK(options);
  REQUIRE(options->client_auth == ClientAuth::kNone);
  REQUIRE_FALSE(options->principal_rules.has_value());
  auto own = general;
  own.emplace_back("listener.name.out.ssl.client.auth", "requested");
  REQUIRE(options_of(own, "SASL_SSL")->client_auth == ClientAuth::kRequested);
}

TEST_CASE("what would leave a listener open or silent is refused in one sentence") {
  const std::pair<std::string, std::string> store{"ssl.keystore.location", "/a.pem"};
  struct Case {
    Pairs settings;
    std::string begins;
  };
  for (const auto& [settings, begins] : std::vector<Case>{
           {{}, "ssl.keystore.location: listener OUT has TLS and needs a certificate"},
           {{store, {"ssl.keystore.key", "x"}}, "ssl.keystore.location: the certificates come"},
           {{{"ssl.keystore.key", "x"}}, "ssl.keystore.certificate.chain: the certificate of"},
           {{{"ssl.keystore.certificate.chain", "x"}}, "ssl.keystore.key: the key of"},
           {{store, {"ssl.client.auth", "requested"}},
            "ssl.truststore.location: listener OUT asks clients for a certificate"},
           {{store, {"ssl.enabled.protocols", "TLSv1.1"}}, "ssl.enabled.protocols: only TLSv1.2"},
           {{store, {"ssl.enabled.protocols", "TLSv1.4"}}, "ssl.enabled.protocols: 'TLSv1.4' is"},
           {{store, {"ssl.principal.mapping.rules", "RULE:x"}},
            "ssl.principal.mapping.rules: 'RULE:x' is not"},
       }) {
    const auto options = options_of(settings);
    REQUIRE_ERROR(options, ErrorCode::kInvalidConfig);
    INFO(options.error().message);
    REQUIRE(options.error().message.starts_with(begins));
  }
}

TEST_CASE("a configuration has the TLS of its listeners, and says where it is wrong") {
  const std::vector<Property> good = {{"listeners", "SSL://:9093,PLAINTEXT://:9092", "f:1"},
                                      {"ssl.keystore.location", "/a.pem", "f:2"}};
  const auto config = make_node_config(good);
  REQUIRE_OK(config);
  REQUIRE(config->listeners.clients.size() == 2);
  for (const auto& each : config->listeners.clients)
    REQUIRE(each.tls.has_value() == (each.name == "SSL"));
  auto bad = good;
  bad.push_back({"ssl.enabled.protocols", "SSLv3", "f:3"});
  REQUIRE(make_node_config(bad).error().message.starts_with("f:3: ssl.enabled.protocols: "));
  for (const auto* name : {"ssl.client.auht", "listener.name.ssl.ssl.client.auht"}) {
    bad.back() = {name, "required", "f:3"};
    REQUIRE(make_node_config(bad).error().message ==
            "f:3: unknown setting 'ssl.client.auht', did you mean 'ssl.client.auth'?");
  }
  bad.back() = {"ssl.protocol", "TLS", "f:3"};
  REQUIRE_OK(make_node_config(bad));
}

}  // namespace millrace::node
