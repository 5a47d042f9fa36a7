#include "cli/apply/yaml_tree.h"

#include <fmt/format.h>

#include "tests/unit/cli/apply/specs.h"

namespace millrace::cli::test {

TEST_CASE("apply: nesting, aliases and flow collections are limited") {
  std::string doubled = "a0: &a0 " + std::string(10'000, 'x');
  std::string chained = "a0: &a0 x";
  for (int i = 1; i < 30; ++i) {
    doubled += fmt::format("\na{0}: &a{0} [*a{1}, *a{1}]", i, i - 1);
    chained += fmt::format("\na{0}: &a{0} [*a{1}]", i, i - 1);
  }
  const std::vector<std::pair<std::string, std::string>> cases = {
      {doubled, "expand to more than 256 MiB"},
      {chained, "nested more than 20"},
      {std::string(10'000, '['), "nested more than 20"},
      {std::string(kYamlFlowMarksMax + 1, '{'), "brackets and commas"}};
  for (const auto& [yaml, message] : cases) {
    std::size_t tree_bytes = kYamlTreeBytesMax - 1'000'000;  // as after other files
    const auto documents = parse_yaml({"f", yaml}, tree_bytes);
    REQUIRE_FALSE(documents);
    CAPTURE(documents.error().message);
    REQUIRE(documents.error().message.find(message) != std::string::npos);
  }
}

}  // namespace millrace::cli::test
