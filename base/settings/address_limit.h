#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace millrace {

inline constexpr std::string_view kAddressLimitsSetting = "max.connections.per.ip.overrides";

/// One entry of that setting.
struct AddressLimit {
  /// As canonical_ip_address() returns it. Not set if the entry names a host.
  std::optional<std::string> address;
  std::uint32_t connections_max = 0;
};

/// Returns nullopt unless the entry has the form HOST:COUNT. An IPv6 address may have brackets.
std::optional<AddressLimit> parse_address_limit(std::string_view entry);

}  // namespace millrace
