#include "cli/records/consumer.h"

#include "tests/support/catch.h"
#include "tests/unit/cli/support/fake_node.h"

namespace millrace::cli::test {

TEST_CASE("a consumer reports credentials that are refused during its topic lookup") {
  FakeCluster cluster;
  cluster.login = FakeLogin{.user = "ann", .password = "new"};
  const FakeNode node(cluster);
  Globals globals;
  globals.bootstrap = node.address();
  globals.timeout = std::chrono::seconds(5);
  globals.properties = {{"security.protocol", "sasl_plaintext"},
                        {"sasl.mechanism", "PLAIN"},
                        {"sasl.username", "ann"},
                        {"sasl.password", "old"}};
  Consumer::Options options;
  options.topic = "orders";

  const auto consumer = Consumer::open(globals, options);

  REQUIRE_FALSE(consumer);
  REQUIRE(consumer.error().code == "SASL_AUTHENTICATION_FAILED");
}

}  // namespace millrace::cli::test
