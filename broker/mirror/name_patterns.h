#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "controller/metadata/mirror.h"

namespace re2 {
class RE2;
}

namespace millrace::broker {

/// A list of regular expressions, each of which has to match a whole name.
class NamePatterns {
 public:
  /// A pattern that check_patterns() rejects matches nothing.
  explicit NamePatterns(const std::vector<std::string>& patterns);

  [[nodiscard]] bool matches(const std::string& name) const;

 private:
  std::vector<std::shared_ptr<const re2::RE2>> compiled_;
};

/// Errors: kInvalidRequest if a pattern of the spec is not valid, or if there are too many.
Status check_patterns(const controller::MirrorSpec& spec);

}  // namespace millrace::broker
