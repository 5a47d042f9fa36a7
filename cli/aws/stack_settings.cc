#include "cli/aws/stack_settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "base/check.h"
#include "base/settings/settings.h"
#include "cli/commands/config_requests.h"
#include "cli/shipped_file.h"

namespace millrace::cli {
namespace {

constexpr const char* kSettingsParameter = "Settings";

Answer<SettingMap> parse_stack_settings(std::string text) {
  RE2::GlobalReplace(&text, R"(\s+([a-z][\w-]*(\.[\w-]+)+=))", "\n\\1");
  SettingMap settings;
  for (const auto line : absl::StrSplit(text, '\n', absl::SkipWhitespace())) {
    const std::string pair(absl::StripAsciiWhitespace(line));
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos)
      return problem(usage_problem(kSettingsParameter,
                                   fmt::format("'{}' in Settings is not NAME=VALUE", pair)));
    settings[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  return settings;
}

/// The template has the list, so that it also holds for Terraform.
bool belongs_to_stack(const std::string& name) {
  std::string names;
  CHECK(RE2::PartialMatch(shipped_file("aws/stack.yaml"), R"(\(\^\|\\s\)\((.*)\)=\))", &names));
  return RE2::FullMatch(name, names);
}

Answer<void> check_stack_settings(const SettingMap& settings) {
  for (const auto& [name, value] : settings) {
    if (belongs_to_stack(name))
      return problem(usage_problem(
          name, fmt::format("{} is set by the stack, because its nodes depend on it", name),
          "docs/operations/aws.md lists these settings"));
    if (value.find("{{") != std::string::npos)
      return problem(usage_problem(name, "Parameter Store accepts no value with {{"));
    if (const auto checked = Settings().set(name, value); !checked)
      return problem(usage_problem(name, checked.error().message));
  }
  return {};
}

}  // namespace

Option stack_setting_option() {
  return {.names = "--setting",
          .value = "NAME=VALUE",
          .text = "a line for the nodes' file; times and sizes may have units",
          .kind = ValueKind::kKeyValue,
          .repeatable = true};
}

Answer<void> apply_setting_options(const Invocation& invocation, StackParameters& parameters) {
  const auto pairs = invocation.pairs("--set");
  const bool is_replaced =
      std::ranges::any_of(pairs, [](const auto& each) { return each.first == kSettingsParameter; });
  if (!is_replaced && !invocation.has("--setting") && !invocation.has("--unset-setting")) return {};
  CLI_LET(settings, parse_stack_settings(parameters[kSettingsParameter]));
  for (const std::string& name : invocation.all("--unset-setting")) {
    if (settings.erase(name) == 0)
      return problem(usage_problem(name, fmt::format("the stack has no setting {}", name),
                                   "millrace aws status shows its settings"));
  }
  CLI_LET(changes, parse_config_changes(invocation.all("--setting")));
  for (const auto& [name, value] : changes) settings[name] = value.value_or("");
  CLI_TRY(check_stack_settings(settings));
  const std::string text = absl::StrJoin(settings, " ", absl::PairFormatter("="));
  if (const auto parsed = parse_stack_settings(text); !parsed || *parsed != settings)
    return problem(usage_problem(
        "--setting", "a value has a line break, or a part that would be read as another setting"));
  parameters[kSettingsParameter] = text;
  return {};
}

}  // namespace millrace::cli
