#pragma once

#include <string>
#include <string_view>

#include "cli/problem.h"

namespace millrace::cli {

/// The credentials in sasl.jaas.config: `MODULE required username="..." password="...";`
struct JaasLogin {
  std::string module;    // without its package
  std::string username;  // of OAuthBearerLoginModule: clientId, if there is one
  std::string password;  // ... and clientSecret
  std::string scope{};
};

/// Reads the entry as Java does: values may be quoted, with escapes after backslashes. Problems
/// never show the text, which has the password; `source` names its origin.
Answer<JaasLogin> parse_jaas(std::string_view text, const std::string& source);

}  // namespace millrace::cli
