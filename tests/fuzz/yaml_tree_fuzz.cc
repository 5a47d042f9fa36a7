// Fuzzes the YAML reader of `millrace apply`. An error names the file. A tree is within the limits,
// all its memory is counted, and the keys of each map are unique.

#include <array>
#include <cstdint>
#include <set>

#include "base/check.h"
#include "cli/apply/yaml_tree.h"

using namespace millrace::cli;

namespace {

/// yaml-cpp is not instrumented, so the fuzzer would not find its syntax by coverage.
constexpr auto kTokens = std::to_array<std::string_view>(
    {"\n", "\n  ", "\n    ", "\r\n", "\t", "- ", "? ",     ": ",      ", ",      "[",        "]",
     "{",  "}",    "a: ",    "b: ",  "no", "~",  "&x ",    "&y ",     "*x ",     "*y ",      "<<: ",
     "\"", "'",    "\\",     "|",    ">-", " #", "!!str ", "\n---\n", "\n...\n", "%YAML 1.2"});

/// Returns the tree's least possible size in memory.
std::size_t check_tree(const YamlNode& node, std::size_t depth) {
  CHECK(depth <= kYamlDepthMax && node.where.line >= 1);
  std::size_t bytes = sizeof node + node.key.size() + node.text.size();
  std::set<std::string> keys;
  for (const YamlNode& child : node.children) {
    if (node.kind == YamlNode::Kind::kMap)
      CHECK(child.key != "<<" && keys.insert(child.key).second);
    bytes += check_tree(child, depth + 1);
  }
  return bytes;
}

void check_file(const std::string& text) {
  // As if other files had taken most of the memory, so that small inputs reach the limit.
  std::size_t least_bytes = kYamlTreeBytesMax - (32 << 10);
  std::size_t tree_bytes = least_bytes;
  const auto documents = parse_yaml({"f.yaml", text}, tree_bytes);
  if (!documents) {
    CHECK(documents.error().message.starts_with("f.yaml:"));
    return;
  }
  for (const YamlNode& document : *documents) least_bytes += check_tree(document, 0);
  CHECK(least_bytes <= tree_bytes && tree_bytes <= kYamlTreeBytesMax);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  check_file(std::string(data, data + size));
  std::string tokens;
  for (std::size_t i = 0; i < size; ++i) tokens += kTokens[data[i] % kTokens.size()];
  check_file(tokens);
  check_file("x: &x {a: [1, 2]}\ny: &y [*x, {<<: *x, b: *x}]\n" + tokens);
  return 0;
}
