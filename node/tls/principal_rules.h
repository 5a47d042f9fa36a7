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

/// ssl.principal.mapping.rules: how the subject of a client's certificate becomes the name of a
/// user. Rules as Kafka has them, RULE:PATTERN/REPLACEMENT/[LU] or DEFAULT with commas between. A
/// pattern has to fit the whole subject. Immutable; any thread.
class PrincipalRules {
 public:
  /// Errors: kInvalidConfig, one sentence. Look-around and references back to a group inside a
  /// pattern do not exist: their time has no bound.
  static Result<PrincipalRules> parse(std::string_view text);

  /// By the first rule that fits; nothing where none does.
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
