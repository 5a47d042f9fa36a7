#include "node/config/listener_settings.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

namespace millrace::node {

std::string listener_setting_name(const Settings& settings, std::string_view listener,
                                  std::string_view key) {
  const auto own =
      fmt::format("listener.name.{}.{}", absl::AsciiStrToLower(std::string(listener)), key);
  return settings.is_set(own) ? own : std::string(key);
}

}  // namespace millrace::node
