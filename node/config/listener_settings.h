#pragma once

#include <string>
#include <string_view>

#include "base/settings/settings.h"

namespace millrace::node {

/// Returns the name of the setting that applies to a listener: "listener.name.NAME.KEY", with NAME
/// in lower case, if that is set, else KEY. `listener` is the name in the listener map; `key` is in
/// the settings table and begins with ssl. or sasl. Use the result with Settings::get_list() and
/// the other getters, and in messages.
std::string listener_setting_name(const Settings& settings, std::string_view listener,
                                  std::string_view key);

}  // namespace millrace::node
