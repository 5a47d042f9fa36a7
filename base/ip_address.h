#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace millrace {

/// An address of IPv4 or IPv6. IPv4 is held as mapped into IPv6, so that 10.0.0.1 and
/// ::ffff:10.0.0.1 are equal.
struct IpAddress {
  std::array<std::uint8_t, 16> bytes{};
  std::string zone;  // of a link-local address: eth0 in fe80::1%eth0

  friend bool operator==(const IpAddress&, const IpAddress&) = default;
};

/// Returns nothing if the text is not an IP address: host names are never looked up.
std::optional<IpAddress> parse_ip_address(std::string_view text);
/// Returns one spelling for all texts of the same address, without a zone: 10.0.0.1, or
/// 2001:db8:0:0:0:0:0:1 as Java writes it. Returns nothing if the text is not an IP address.
std::optional<std::string> canonical_ip_address(std::string_view text);

/// Such as 10.0.0.0/8 or 2001:db8::/32.
struct IpNetwork {
  IpAddress address;
  std::size_t prefix_bits = 0;  // of its 16 bytes

  /// No IPv6 network contains an IPv4 address.
  [[nodiscard]] bool contains(const IpAddress& other) const;
};

/// Returns nothing if the text is not ADDRESS/BITS. The address may have bits set after the prefix.
std::optional<IpNetwork> parse_ip_network(std::string_view text);

}  // namespace millrace
