#include "base/host_port.h"

#include <fmt/format.h>

#include <charconv>

namespace millrace {

namespace {

Result<std::uint16_t> parse_port(std::string_view text, std::string_view whole) {
  unsigned port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc() || end != text.data() + text.size() || port > 65535) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("'{}' does not end in a port from 0 to 65535", whole));
  }
  return static_cast<std::uint16_t>(port);
}

}  // namespace

Result<HostPort> parse_host_port(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) {
    return fail(ErrorCode::kInvalidConfig, fmt::format("'{}' is not HOST:PORT", text));
  }
  ASSIGN_OR_RETURN(const auto port, parse_port(text.substr(colon + 1), text));
  std::string_view host = text.substr(0, colon);
  if (host.size() >= 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("'{}': an IPv6 address needs brackets, as in [::1]:9092", text));
  }
  constexpr std::size_t kHostBytesMax = 253;  // RFC 1035, as text
  if (host.size() > kHostBytesMax || host.find(' ') != std::string_view::npos) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("'{}' is not a valid host name", host.substr(0, kHostBytesMax)));
  }
  return HostPort{std::string(host), port};
}

std::string to_string(const HostPort& address) {
  const bool is_ipv6 = address.host.find(':') != std::string::npos;
  return fmt::format(fmt::runtime(is_ipv6 ? "[{}]:{}" : "{}:{}"), address.host, address.port);
}

}  // namespace millrace
