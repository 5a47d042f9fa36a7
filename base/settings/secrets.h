#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace millrace {

/// Returns the argument for use in a message: truncated after the first word that names a secret.
inline std::string without_password(std::string_view argument) {
  std::size_t end = argument.size();
  for (const std::string_view word :
       {"password", "jaas.config", "keystore.key", "key.pem", "secret.key", "client.secret"}) {
    if (const auto at = argument.find(word); at != std::string_view::npos)
      end = std::min(end, at + word.size());
  }
  return std::string(argument.substr(0, end)) + (end < argument.size() ? "..." : "");
}

}  // namespace millrace
