#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace millrace {

/// A host name or IP address, without brackets, and a port.
struct HostPort {
  std::string host;
  std::uint16_t port = 0;

  friend auto operator<=>(const HostPort&, const HostPort&) = default;
};

/// `host:port`, `[ipv6]:port` or `:port`. Errors: kInvalidConfig.
Result<HostPort> parse_host_port(std::string_view text);
std::string to_string(const HostPort& address);

}  // namespace millrace
