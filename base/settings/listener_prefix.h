#pragma once

#include <absl/strings/ascii.h>

#include <string>
#include <string_view>

namespace millrace {

/// Returns "listener.name.NAME.", with which the settings of a single listener begin. As in Kafka,
/// the name is in lower case.
inline std::string listener_prefix(std::string_view listener) {
  return "listener.name." + absl::AsciiStrToLower(std::string(listener)) + ".";
}

}  // namespace millrace
