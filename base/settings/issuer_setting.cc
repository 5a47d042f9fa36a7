#include "base/settings/issuer_setting.h"

#include <algorithm>
#include <string>

namespace millrace {

bool is_issuer_name(std::string_view name) {
  return !name.empty() && name.size() <= kIssuerNameBytesMax &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
}

const SettingSpec* find_issuer_setting(std::string_view name) {
  if (!name.starts_with(kIssuerSettingPrefix)) return nullptr;
  name.remove_prefix(kIssuerSettingPrefix.size());
  const auto dot = name.find('.');
  if (dot == std::string_view::npos || !is_issuer_name(name.substr(0, dot))) return nullptr;
  const std::string key(name.substr(dot + 1));
  if (std::ranges::count(kIssuerKeys, key) == 0) return nullptr;
  return find_setting("sasl.oauthbearer." + key, SettingScope::kNode);
}

}  // namespace millrace
