#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/invocation.h"
#include "cli/output/json.h"
#include "cli/problem.h"

namespace millrace::cli {

/// Runs the user's `aws` command, which knows their credentials and region. A problem's code is
/// AWS's error code, such as "AccessDenied", where AWS gave one.
class AwsCli {
 public:
  using Words = std::vector<std::string>;

  /// --region and --profile, which the constructor reads.
  static std::vector<Option> options(std::vector<Option> others);
  explicit AwsCli(const Invocation& invocation);

  /// The response to `aws WORDS`; an empty object if it prints none.
  [[nodiscard]] Answer<Json> call(Words words, const std::string& input = "") const;
  /// The same, but nothing where AWS responds with the error `absent`.
  [[nodiscard]] Answer<std::optional<Json>> find(Words words, const std::string& absent) const;
  /// Replaces this process by `aws WORDS`. Returns only if that cannot be started.
  [[nodiscard]] Problem become(Words words) const;
  /// --region and --profile as they were given, for the commands that hints name.
  [[nodiscard]] std::string flags_text() const;

 private:
  [[nodiscard]] Words command_line(Words words) const;

  Words flags_;
};

/// A field of an object in a response: its text, or "" if there is none.
std::string text_in(const Json& object, const std::string& key);
/// A field of an object in a response: its elements, or none.
std::vector<Json> list_in(const Json& object, const std::string& key);

}  // namespace millrace::cli
