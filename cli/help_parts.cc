#include "cli/help_parts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace millrace::cli {

std::string option_syntax(const Option& option, const char* separator) {
  std::string names = option.names;
  for (auto comma = names.find(','); comma != std::string::npos;
       comma = names.find(',', comma + 2)) {
    names.replace(comma, 1, separator);
  }
  return option.value.empty() ? names : names + " " + option.value;
}

std::string option_description(const Option& option) {
  std::string text = option.text;
  if (!option.choices.empty()) {
    text += fmt::format("; one of {}", fmt::join(option.choices, ", "));
  }
  if (!option.fallback.empty()) text += fmt::format(" (default: {})", option.fallback);
  if (option.repeatable) text += " (may be repeated)";
  if (option.required) text += " (required)";
  return text;
}

std::string usage_line(const Command& command) {
  std::string line = "millrace " + command.path;
  const auto& argument = command.argument;
  if (!argument.others.empty()) {
    line += fmt::format(" {} [{}...]", argument.name, argument.others);
  } else if (argument.max != 0) {
    const auto name = argument.name + (argument.max < 0 ? "..." : "");
    line += argument.min > 0 ? " " + name : " [" + name + "]";
  }
  return line + " [flags]";
}

}  // namespace millrace::cli
