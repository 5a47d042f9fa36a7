#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace re2 {
class RE2;
}

namespace millrace::node {

/// ssl.principal.mapping.rules: maps the subject of a client's certificate to a user name. The
/// syntax is Kafka's: RULE:PATTERN/REPLACEMENT/[LU] or DEFAULT, separated by commas. A pattern has
/// to match the whole subject. Immutable; any thread.
class PrincipalRules {
 public:
  /// Errors: kInvalidConfig, one sentence. Patterns support neither look-around nor backreferences,
  /// whose matching time is unbounded.
  static Result<PrincipalRules> parse(std::string_view text);

  /// Returns the name from the first rule that matches, or nothing if no rule matches.
  [[nodiscard]] std::optional<std::string> name_of(const std::string& subject) const;

 private:
  enum class Case { kAsIs, kLower, kUpper };
  struct Rule {
    std::shared_ptr<const re2::RE2> pattern;  // null: DEFAULT, the subject itself
    std::string rewrite;
    Case letters = Case::kAsIs;
  };
  static Result<Rule> make_rule(const std::string& pattern, std::string_view replacement,
                                std::string_view letters);

  std::vector<Rule> rules_;
};

}  // namespace millrace::node
