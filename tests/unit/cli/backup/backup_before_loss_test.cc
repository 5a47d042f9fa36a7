#include "cli/backup/backup_before_loss.h"

#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

TEST_CASE("only a change that may delete records needs a backup first") {
  const auto [name, value, expected] =
      GENERATE(table<std::string, std::optional<std::string>, bool>({
          {"retention.ms", "999", true},
          {"retention.ms", "1000", false},
          {"retention.ms", "-1", false},
          {"retention.ms", std::nullopt, true},
          {"retention.bytes", "5", true},
          {"cleanup.policy", "delete", false},
          {"cleanup.policy", "compact", true},
          {"log.retention.ms", "5", true},
          {"local.retention.ms", "5", false},
          {"segment.bytes", "5", false},
      }));
  const std::vector<DescribedConfig> current{
      {"retention.ms", "1000"}, {"retention.bytes", "-1"}, {"cleanup.policy", "delete"}};
  CAPTURE(name, value);
  REQUIRE(may_delete_records(current, {{name, value}}) == expected);
}

}  // namespace
}  // namespace millrace::cli
