#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "cli/apply/file_line.h"
#include "cli/apply/spec_files.h"

namespace millrace::cli {

inline constexpr std::size_t kYamlDepthMax = 20;
/// The most memory that the trees of all files take together, with aliases expanded.
inline constexpr std::size_t kYamlTreeBytesMax = std::size_t{256} << 20;
/// The most brackets and commas in a file. yaml-cpp buffers a whole flow collection before it
/// reports any of it, so the other limits would apply too late.
inline constexpr std::size_t kYamlFlowMarksMax = 500'000;

/// A YAML value, with aliases and merge keys resolved. Scalars stay text, so `no` is no boolean and
/// `010` no number.
struct YamlNode {
  enum class Kind { kNull, kScalar, kList, kMap };

  Kind kind = Kind::kNull;
  FileLine where{};  // of the key, in a map
  std::string text{};
  std::string key{};  // in a map, where it is unique
  std::vector<YamlNode> children{};

  /// Returns the map's entry, or null.
  [[nodiscard]] const YamlNode* find(std::string_view name) const;

  /// Problems: the value is no scalar.
  [[nodiscard]] Answer<std::string> scalar() const;
  /// Accepts a scalar or a list of them.
  [[nodiscard]] Answer<std::vector<std::string>> scalars() const;
  /// Problems: the value is no map, or has another key. `what` is a text such as "a topic".
  [[nodiscard]] Answer<void> check_keys(std::string_view what,
                                        const std::vector<std::string>& known) const;
};

/// Returns the file's documents, except empty ones, and adds their memory to `tree_bytes`.
/// Problems: invalid YAML, a duplicate key, an application's tag, or an exceeded limit.
Answer<std::vector<YamlNode>> parse_yaml(const SpecFile& file, std::size_t& tree_bytes);

}  // namespace millrace::cli
