#include "node/config/memory_settings.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("memory settings: budgets that are not set shrink with the limit, and never grow") {
  const auto small =
      make_node_config({{"millrace.index.cache.bytes", "50000000", "--set"}}, {64, 256 << 20})
          .value();
  REQUIRE(small.loops == 4);
  REQUIRE(small.settings.get_long("millrace.memory.bytes") == 256 << 20);
  REQUIRE(small.settings.get_long("millrace.inflight.bytes") == 64 << 20);
  REQUIRE(small.settings.values("millrace.inflight.bytes").size() == 1);
  REQUIRE(small.settings.get_long("millrace.conditions.index.bytes") == 4 << 20);
  REQUIRE(small.settings.get_long("millrace.index.cache.bytes") == 50'000'000);
  REQUIRE(small.warnings.empty());
  const auto large =
      make_node_config({{"millrace.memory.bytes", "0", "--set"}}, {8, 1ULL << 40}).value();
  REQUIRE(large.loops == 8);
  REQUIRE(large.settings.get_long("millrace.inflight.bytes") == 256 << 20);
  REQUIRE(large.settings.get_long("millrace.producers.bytes") == 256'000'000);
}

TEST_CASE("memory settings: a limit that is too small is reported") {
  REQUIRE(make_node_config({{"millrace.memory.bytes", "512", "f:3"}})
              .error()
              .message.starts_with("f:3: millrace.memory.bytes: 512 bytes are too few"));
  REQUIRE(make_node_config({}, {1, 64 << 20})
              ->warnings.at(0)
              .starts_with("the container or machine has 67108864"));
  REQUIRE(make_node_config({{"millrace.inflight.bytes", "268435456", "--set"}}, {1, 256 << 20})
              ->warnings.at(0)
              .starts_with("millrace.inflight.bytes (its share is 67108864): too large"));
}

}  // namespace

}  // namespace millrace::node
