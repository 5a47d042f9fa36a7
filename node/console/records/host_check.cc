#include "node/console/records/host_check.h"

#include <absl/strings/match.h>

#include <algorithm>

#include "base/host_port.h"
#include "base/ip_address.h"

namespace millrace::node {

bool is_own_host(std::string_view header, const std::vector<std::string>& names) {
  const bool has_port = header.find(':') != std::string_view::npos && !header.ends_with(']');
  const Result<HostPort> address = parse_host_port(std::string(header) + (has_port ? "" : ":80"));
  if (!address || address->host.empty()) return false;
  const auto is_named = [&](const std::string& name) {
    return absl::EqualsIgnoreCase(address->host, name);
  };
  return parse_ip_address(address->host) || is_named("localhost") ||
         std::ranges::any_of(names, is_named);
}

}  // namespace millrace::node
