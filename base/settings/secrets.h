#pragma once

#include <string>
#include <string_view>

namespace millrace {

/// A malformed argument as an error may show it: without what follows the word "password".
inline std::string without_password(std::string_view argument) {
  constexpr std::string_view kWord = "password";
  const auto at = argument.find(kWord);
  if (at == std::string_view::npos || at + kWord.size() == argument.size())
    return std::string(argument);
  return std::string(argument.substr(0, at + kWord.size())) + "...";
}

}  // namespace millrace
