#include "cli/text/setting_value.h"

#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("settings take durations and sizes where their names have a unit") {
  REQUIRE(setting_value("retention.ms", "1h") == "3600000");
  REQUIRE(setting_value("retention.ms", "1d12h") == "129600000");
  REQUIRE(setting_value("retention.ms", "730d") == "63072000000");  // beyond any flag's limit
  REQUIRE(setting_value("segment.bytes", "64MiB") == "67108864");
  REQUIRE(setting_value("leader.replication.throttled.rate", "50MB") == "50000000");
  REQUIRE(setting_value("retention.bytes", "1.5 GB") == "1500000000");
  REQUIRE(setting_value("retention.bytes", "2TiB") == "2199023255552");
}

TEST_CASE("any other value of a setting stays as it is") {
  for (const char* text :
       {"", "-1", "60000", "soon", "h", "-1h", "1.5h", "1MiB", "99999999999999d"})
    REQUIRE(setting_value("retention.ms", text) == text);
  for (const char* text : {"", "-1", "1048576", "1h", "MiB", "1mb", "-1GiB", "9999999999GiB"})
    REQUIRE(setting_value("segment.bytes", text) == text);
  REQUIRE(setting_value("cleanup.policy", "1h") == "1h");
}

}  // namespace millrace::cli
