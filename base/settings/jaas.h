#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace {

/// The parsed value of sasl.jaas.config: `MODULE required name="value" ...;`
struct JaasEntry {
  std::string module;  // without its package
  std::map<std::string, std::string> options;
  bool has_semicolon = false;
};

/// Values may be quoted, with escapes after backslashes. Errors: kInvalidConfig, with a message
/// that is meant to follow the setting's name. The message never quotes the text, which has
/// passwords.
Result<JaasEntry> parse_jaas_entry(std::string_view text);

}  // namespace millrace
