// SASL authentication against a node that has one user.
#include "tests/support/catch.h"
#include "tests/unit/cli/support/fake_node.h"
#include "tests/unit/cli/support/run_cli.h"

namespace millrace::cli::test {
namespace {

FakeCluster guarded_cluster() {
  FakeCluster cluster;
  auto& broker = cluster.brokers.emplace_back();
  broker.node_id = NodeId(1);
  broker.host = "127.0.0.1";
  add_topic(cluster, "orders", 1, {1});
  cluster.login = FakeLogin{.user = "ann", .password = "s3cret"};
  return cluster;
}

CliResult list_topics(const FakeNode& node, const std::string& mechanism,
                      const std::string& password = "s3cret") {
  return run_cli({"-b", node.address(), "-X", "security.protocol=sasl_plaintext", "-X",
                  "sasl.mechanism=" + mechanism, "-X", "sasl.username=ann", "-X",
                  "sasl.password=" + password, "topic", "list", "-o", "name"});
}

}  // namespace

TEST_CASE("login: by each mechanism, before any other request") {
  for (const char* mechanism : {"PLAIN", "SCRAM-SHA-256"}) {
    const FakeNode node(guarded_cluster());
    const auto result = list_topics(node, mechanism);
    INFO(result.err);
    REQUIRE(result.out == "orders\n");
    const auto requests = node.requests();
    REQUIRE(requests.at(1).starts_with("SaslHandshake"));
    REQUIRE(requests.at(2).starts_with("SaslAuthenticate"));
    REQUIRE(requests.back().starts_with("Metadata"));
  }
}

TEST_CASE("login: a wrong password is reported, and not printed") {
  for (const char* mechanism : {"PLAIN", "SCRAM-SHA-256"}) {
    const FakeNode node(guarded_cluster());
    const auto result = list_topics(node, mechanism, "wr0ng");
    REQUIRE(result.exit_code == 1);
    REQUIRE(result.err.find("refused to authenticate ann: Authentication failed") !=
            std::string::npos);
    REQUIRE(result.err.find("wr0ng") == std::string::npos);
  }
}

TEST_CASE("login: an unsupported mechanism is reported with the enabled ones") {
  const FakeNode node(guarded_cluster());
  const auto result = list_topics(node, "SCRAM-SHA-512");
  REQUIRE(result.exit_code == 1);
  REQUIRE(result.err.find("it has SCRAM-SHA-256, PLAIN") != std::string::npos);
}

TEST_CASE("login: a server that does not know the keys is rejected") {
  auto cluster = guarded_cluster();
  cluster.login->is_impostor = true;
  const FakeNode node(cluster);
  const auto result = list_topics(node, "SCRAM-SHA-256");
  REQUIRE(result.exit_code == 1);
  REQUIRE(result.err.find("not the cluster that it claims to be") != std::string::npos);
}

}  // namespace millrace::cli::test
