#include "node/config/listener_settings.h"

#include "base/settings/listener_prefix.h"

namespace millrace::node {

std::string listener_setting_name(const Settings& settings, std::string_view listener,
                                  std::string_view key) {
  const auto own = listener_prefix(listener) + std::string(key);
  return settings.is_set(own) ? own : std::string(key);
}

}  // namespace millrace::node
