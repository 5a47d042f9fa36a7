#include "base/ip_address.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace millrace {
namespace {

constexpr std::size_t kBytes = 16;
constexpr std::size_t kIpv4Bytes = 4;

/// The bytes of an address on one side of "::".
struct Side {
  std::array<std::uint8_t, kBytes> bytes{};
  std::size_t size = 0;

  bool add(std::uint8_t byte) {
    if (size == bytes.size()) return false;
    bytes.at(size++) = byte;
    return true;
  }
};

std::optional<std::uint32_t> read_number(std::string_view digits, int base, std::size_t size_max) {
  std::uint32_t number = 0;
  if (digits.empty() || digits.size() > size_max) return std::nullopt;
  const auto [end, error] =
      std::from_chars(digits.data(), digits.data() + digits.size(), number, base);
  if (error != std::errc() || end != digits.data() + digits.size()) return std::nullopt;
  return number;
}

/// Returns the text before the separator, and removes both from `text`.
std::string_view take_until(char separator, std::string_view& text) {
  const auto end = text.find(separator);
  const auto taken = text.substr(0, end);
  text = end == std::string_view::npos ? std::string_view() : text.substr(end + 1);
  return taken;
}

bool read_ipv4(std::string_view text, Side& to) {
  if (std::count(text.begin(), text.end(), '.') != kIpv4Bytes - 1) return false;
  for (std::size_t i = 0; i < kIpv4Bytes; ++i) {
    const auto digits = take_until('.', text);
    const auto number = read_number(digits, 10, 3);
    // Some parsers read a leading zero as octal.
    const bool is_clear = digits.size() == 1 || !digits.starts_with('0');
    if (!number || *number > 255 || !is_clear || !to.add(static_cast<std::uint8_t>(*number)))
      return false;
  }
  return true;
}

bool read_group(std::string_view text, Side& to) {
  const auto number = read_number(text, 16, 4);
  return number && to.add(static_cast<std::uint8_t>(*number >> 8)) &&
         to.add(static_cast<std::uint8_t>(*number & 0xff));
}

/// Groups with single colons between them; none at all is fine.
bool read_side(std::string_view text, bool is_end, Side& to) {
  if (text.empty()) return true;
  if (text.ends_with(':')) return false;
  while (!text.empty()) {
    const auto group = take_until(':', text);
    const bool is_ipv4 = is_end && text.empty() && group.find('.') != std::string_view::npos;
    if (!(is_ipv4 ? read_ipv4(group, to) : read_group(group, to))) return false;
  }
  return true;
}

bool read_ipv6(std::string_view text, std::array<std::uint8_t, kBytes>& to) {
  const auto gap = text.find("::");
  const bool has_gap = gap != std::string_view::npos;
  Side head;
  Side tail;
  if (!read_side(text.substr(0, gap), !has_gap, head)) return false;
  if (has_gap && !read_side(text.substr(gap + 2), true, tail)) return false;
  const std::size_t size = head.size + tail.size;
  if (has_gap ? size > kBytes - 2 : size != kBytes) return false;
  std::copy_n(head.bytes.begin(), head.size, to.begin());
  std::copy_n(tail.bytes.begin(), tail.size, to.end() - static_cast<std::ptrdiff_t>(tail.size));
  return true;
}

bool is_ipv4(const IpAddress& address) {
  constexpr std::array<std::uint8_t, kBytes - kIpv4Bytes> kMapped{0, 0, 0, 0, 0,    0,
                                                                  0, 0, 0, 0, 0xff, 0xff};
  return std::equal(kMapped.begin(), kMapped.end(), address.bytes.begin());
}

}  // namespace

bool IpNetwork::contains(const IpAddress& other) const {
  if (is_ipv4(address) != is_ipv4(other)) return false;
  for (std::size_t bit = 0; bit < prefix_bits; bit += 8) {
    const unsigned differing = address.bytes.at(bit / 8) ^ other.bytes.at(bit / 8);
    if (differing >> (8 - std::min<std::size_t>(8, prefix_bits - bit)) != 0) return false;
  }
  return true;
}

std::optional<IpNetwork> parse_ip_network(std::string_view text) {
  const std::string_view first = take_until('/', text);
  const auto address = parse_ip_address(first);
  const auto bits = read_number(text, 10, 3);
  if (!address || !bits || !address->zone.empty()) return std::nullopt;
  // As in Kafka, an IPv4 network has to be written as one.
  if (is_ipv4(*address) == (first.find(':') != std::string_view::npos)) return std::nullopt;
  const std::size_t prefix_bits = *bits + (is_ipv4(*address) ? 8 * (kBytes - kIpv4Bytes) : 0);
  if (prefix_bits > 8 * kBytes) return std::nullopt;
  return IpNetwork{*address, prefix_bits};
}

std::optional<IpAddress> parse_ip_address(std::string_view text) {
  IpAddress address;
  if (text.find(':') == std::string_view::npos) {
    Side ipv4;
    if (!read_ipv4(text, ipv4)) return std::nullopt;
    address.bytes.at(10) = address.bytes.at(11) = 0xff;
    std::copy_n(ipv4.bytes.begin(), kIpv4Bytes, address.bytes.end() - kIpv4Bytes);
    return address;
  }
  const auto percent = text.find('%');
  if (percent != std::string_view::npos) address.zone = text.substr(percent + 1);
  if (!read_ipv6(text.substr(0, percent), address.bytes)) return std::nullopt;
  return address;
}

std::optional<std::string> canonical_ip_address(std::string_view text) {
  const auto address = parse_ip_address(text);
  if (!address) return std::nullopt;
  const auto& bytes = address->bytes;
  if (is_ipv4(*address))
    return fmt::format("{}.{}.{}.{}", bytes[12], bytes[13], bytes[14], bytes[15]);
  std::string groups;
  for (std::size_t i = 0; i < kBytes; i += 2)
    groups += fmt::format("{}{:x}", i == 0 ? "" : ":", bytes.at(i) * 256 + bytes.at(i + 1));
  return groups;
}

}  // namespace millrace
