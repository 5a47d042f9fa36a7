#include "node/config/node_config.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("without settings a single node runs on loopback") {
  const auto config = make_node_config({});
  REQUIRE_OK(config);
  REQUIRE(config->node_id == NodeId(1));
  REQUIRE(config->data_directory == "./millrace-data");
  REQUIRE(config->listeners.clients.at(0).bind == Endpoint{"127.0.0.1", 9092});
  REQUIRE(config->http == Endpoint{"127.0.0.1", 9644});
  REQUIRE(config->loops >= 1);
  REQUIRE(config->warnings.empty());
}

TEST_CASE("max.connections.per.ip may be 0 only with overrides") {
  const Property none{"max.connections.per.ip", "0", "f:1"};
  REQUIRE_ERROR(make_node_config({none}), ErrorCode::kInvalidConfig);
  REQUIRE_OK(make_node_config({none, {"max.connections.per.ip.overrides", "10.0.0.1:5", "f:2"}}));
}

TEST_CASE("an entry of max.connections.per.ip.overrides without an address is a warning") {
  const auto config = make_node_config(
      {{"max.connections.per.ip.overrides", "10.0.0.1:5,app.test:5,10.0.0.2", "--set"}});
  REQUIRE_OK(config);
  REQUIRE(config->warnings.size() == 2);
  REQUIRE(config->warnings[0].starts_with(
      "--set: max.connections.per.ip.overrides: the entry 'app.test:5' has no effect"));
}

TEST_CASE("a broker session that is too short for a lease is a warning") {
  const auto config = make_node_config({{"broker.session.timeout.ms", "100", "--set"}});
  REQUIRE_OK(config);
  REQUIRE(config->warnings.at(0).starts_with("broker.session.timeout.ms is below 1000"));
}

TEST_CASE("an unknown replica selector is a warning") {
  const auto warnings = [](const std::string& name) {
    return make_node_config({{"replica.selector.class", name, "--set"}}).value().warnings;
  };
  REQUIRE(warnings("RackAwareReplicaSelector")
              .at(0)
              .starts_with("replica.selector.class has no effect"));
  REQUIRE(warnings("org.apache.kafka.common.replica.RackAwareReplicaSelector") == warnings(""));
}

TEST_CASE("later settings win, and what has no effect is a warning") {
  const auto config = make_node_config({{"node.id", "2", "f:1"},
                                        {"num.network.threads", "9", "f:2"},
                                        {"log.dir", "/old", "f:3"},
                                        {"millrace.http.listener", "", "f:4"},
                                        {"max.connections", "7", "f:5"},
                                        {"node.id", "5", "--set"}});
  REQUIRE_OK(config);
  REQUIRE(config->node_id == NodeId(5));
  REQUIRE(config->data_directory == "/old");
  REQUIRE_FALSE(config->http.has_value());
  REQUIRE(config->settings.get_long("max.connections") == 7);
  REQUIRE(config->warnings.size() == 2);
  REQUIRE(config->warnings[0].starts_with("f:2: num.network.threads has no effect"));
  REQUIRE(config->warnings[1].starts_with("listeners is not set: only this machine's own"));
}

TEST_CASE("a mistake is named with its place and the nearest key") {
  const auto message_for = [](const char* key, const char* value) {
    const auto config = make_node_config({{key, value, "f:3"}});
    REQUIRE_ERROR(config, ErrorCode::kInvalidConfig);
    return config.error().message;
  };
  REQUIRE(message_for("log.retention.mss", "5") ==
          "f:3: unknown setting 'log.retention.mss', did you mean 'log.retention.ms'?");
  REQUIRE(message_for("log.dirs", "/a,/b").starts_with("f:3: log.dirs: exactly one directory"));
  REQUIRE(message_for("log.dirs", "").starts_with("f:3: log.dirs: exactly one directory"));
  REQUIRE(
      message_for("listeners", "SSL://:9092").starts_with("ssl.keystore.location: listener SSL"));
  REQUIRE(message_for("listeners", "9092").starts_with("f:3: listeners: '9092' is not"));
  REQUIRE(message_for("millrace.http.listener", "x").starts_with("f:3: millrace.http.listener: "));
  REQUIRE(message_for("process.roles", "broker").starts_with("f:3: process.roles: "));
  REQUIRE(message_for("node.id", "-5").starts_with("f:3: '-5' is not a valid value for node.id"));
  REQUIRE(message_for("authorizer.class.name", "x").starts_with("f:3: authorizer.class.name"));
  REQUIRE(message_for("controller.quorum.voters", "1@h:1").starts_with("f:3: controller.quorum"));
  REQUIRE(message_for("broker.rack", std::string(256, 'x').c_str()) ==
          "f:3: broker.rack: 256 bytes are too many, at most 255 are allowed");
  REQUIRE(message_for("listeners", "PLAINTEXT://a b:1").find("is not a valid host name") !=
          std::string::npos);
  // The port that is the default of the other.
  REQUIRE(message_for("listeners", "PLAINTEXT://:9644") ==
          "listener PLAINTEXT and millrace.http.listener both have port 9644; give one of them "
          "another");
}

}  // namespace millrace::node
