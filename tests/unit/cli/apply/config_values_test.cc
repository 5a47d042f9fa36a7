#include "cli/apply/config_values.h"

#include <array>

#include "tests/unit/cli/apply/specs.h"

namespace millrace::cli::test {

TEST_CASE("apply: equal values have one canonical and one readable spelling") {
  const std::vector<std::array<std::string, 4>> cases = {
      {"retention.ms", "168h", "604800000", "7d"},
      {"retention.ms", " +01500\n", "1500", "1500"},
      {"retention.ms", "-1", "-1", "-1"},
      {"retention.ms", "7 days", "7 days", "7 days"},
      {"flush.ms", "9223372036854775807", "9223372036854775807", "9223372036854775807"},
      {"segment.bytes", "0.5GiB", "536870912", "512MiB"},
      {"min.cleanable.dirty.ratio", "1.0E-1", "0.1", "0.1"},
      {"preallocate", "True", "true", "true"},
      {"cleanup.policy", "delete, compact", "compact,delete", "compact,delete"},
      {"millrace.retention.groups", "010", "010", "010"}};
  for (const auto& [name, text, canonical, readable] : cases) {
    REQUIRE(canonical_config_value(name, text) == canonical);
    REQUIRE(readable_config_value(name, canonical) == readable);
  }
}

}  // namespace millrace::cli::test
