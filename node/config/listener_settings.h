#pragma once

#include <string>
#include <string_view>

#include "base/settings/settings.h"

namespace millrace::node {

/// The setting that holds for a listener: "listener.name.NAME.KEY", with NAME in lower case, if it
/// is set, else KEY. `listener` is the name in the listener map; `key` stands in the table and
/// begins with ssl. or sasl. Settings::get_list() and others read what it names; messages name it.
std::string listener_setting_name(const Settings& settings, std::string_view listener,
                                  std::string_view key);

}  // namespace millrace::node
