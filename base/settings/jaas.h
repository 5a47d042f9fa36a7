#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace {

/// What sasl.jaas.config says: `MODULE required name="value" ...;`
struct JaasEntry {
  std::string module;  // without its package
  std::map<std::string, std::string> options;
  bool has_semicolon = false;
};

/// Values may be quoted, with escapes after backslashes. Errors: kInvalidConfig with the rest of a
/// sentence about the setting; it never shows the text, which has passwords.
Result<JaasEntry> parse_jaas_entry(std::string_view text);

}  // namespace millrace
