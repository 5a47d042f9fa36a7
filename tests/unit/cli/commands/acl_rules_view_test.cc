#include "cli/commands/acl_rules_view.h"

#include "tests/support/catch.h"
#include "tests/unit/cli/support/fake_node.h"

namespace millrace::cli::test {

TEST_CASE("whether networks match is unknown if the ApiVersions request fails") {
  for (const bool fails : {false, true}) {
    FakeCluster cluster;
    if (fails) cluster.hang_up = {kafka::ApiKey::kApiVersions};
    const FakeNode node(cluster);
    ClientOptions options;
    options.bootstrap = {{"127.0.0.1", static_cast<std::uint16_t>(node.port())}};
    Client client(options);
    REQUIRE(networks_match(client).has_value() == !fails);
  }
}

}  // namespace millrace::cli::test
