#include "base/settings/address_limit.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>

#include "base/ip_address.h"

namespace millrace {

std::optional<AddressLimit> parse_address_limit(std::string_view entry) {
  const std::size_t colon = entry.rfind(':');
  AddressLimit limit;
  if (colon == std::string_view::npos ||
      !absl::SimpleAtoi(std::string(entry.substr(colon + 1)), &limit.connections_max))
    return std::nullopt;
  std::string host(entry.substr(0, colon));
  absl::StripAsciiWhitespace(&host);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  limit.address = canonical_ip_address(host);
  return limit;
}

}  // namespace millrace
