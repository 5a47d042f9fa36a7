#include "cli/aws/stack_template.h"

#include <algorithm>

#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("a template of each kind is filled in, and names its parameters") {
  const auto vpc = GENERATE(VpcKind::kExisting, VpcKind::kNew);
  const auto text = stack_template(2, vpc);
  const auto begins_unfilled_token = [](char first, char second) {
    return first == '@' && second >= 'A' && second <= 'Z';
  };
  REQUIRE(std::ranges::adjacent_find(text, begins_unfilled_token) == text.end());
  const auto names = parameter_names(text);
  const auto has = [&](const char* name) { return std::ranges::count(names, name) == 1; };
  REQUIRE((has("ImageId") && has("PackageUrl") && has("ExistingVolume6") && has("ZoneC")));
  REQUIRE(has("SubnetA") == (vpc == VpcKind::kExisting));
  REQUIRE_FALSE((has("Type") || has("ThreeZones") || has("Node1") || has("ExistingVolume7")));
}

}  // namespace millrace::cli
