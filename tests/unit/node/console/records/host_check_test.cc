#include "node/console/records/host_check.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("host check: only addresses and known names pass") {
  for (const char* host :
       {"192.0.2.1", "127.0.0.1:9644", "[::1]", "[::1]:80", "localhost:1", "NODE.test"})
    REQUIRE(is_own_host(host, {"node.test"}));
  for (const char* host : {"", ":80", "other.test", "localhost.other.test",
                           "127.0.0.1.other.test:80", "a.node.test", "localhost:80@other.test"})
    REQUIRE_FALSE(is_own_host(host, {"node.test", ""}));
}

}  // namespace
}  // namespace millrace::node
