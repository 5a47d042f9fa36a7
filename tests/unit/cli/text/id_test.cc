#include "cli/text/id.h"

#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("--cluster-id takes a UUID or any other printable text") {
  for (const char* text : {"J8aAPcfLQt2bqs1JT_rMgQ", "production"})
    REQUIRE(parse_cluster_id(text).value().to_string() == text);
}

TEST_CASE("an invalid cluster id is a usage error that names the flag") {
  for (const char* text : {"", " padded", "two\nlines"}) {
    const auto id = parse_cluster_id(text);
    REQUIRE_FALSE(id.has_value());
    REQUIRE(id.error().exit == ExitCode::kUsage);
    REQUIRE(id.error().message.starts_with("--cluster-id is not valid: "));
  }
}

}  // namespace millrace::cli
