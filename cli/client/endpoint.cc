#include "cli/client/endpoint.h"

#include <fmt/format.h>

#include <optional>

#include "base/host_port.h"

namespace millrace::cli {
namespace {

std::string_view trimmed(std::string_view text) {
  const auto first = text.find_first_not_of(" \t");
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(" \t") - first + 1);
}

/// Unlike a listener's address, a server's address needs a host and may leave out the port.
std::optional<Endpoint> parse_one(std::string_view text, std::uint16_t default_port) {
  const bool has_port = text.find(':') != std::string_view::npos && !text.ends_with(']');
  const auto address =
      parse_host_port(has_port ? std::string(text) : fmt::format("{}:{}", text, default_port));
  if (!address || address->port == 0 || address->host.empty() ||
      address->host.find_first_of("/@[]") != std::string::npos)
    return std::nullopt;
  return Endpoint{address->host, address->port};
}

}  // namespace

std::string Endpoint::text() const {
  return to_string(HostPort{host, port});
}

Answer<std::vector<Endpoint>> parse_endpoints(std::string_view text, std::string_view origin,
                                              std::uint16_t default_port) {
  const auto refused = [&](std::string_view part, std::string_view why) {
    return problem(usage_problem("--bootstrap-server",
                                 fmt::format("'{}' ({}) {}", part, origin, why),
                                 "write HOST:PORT, or several with commas between them"));
  };
  std::vector<Endpoint> endpoints;
  for (std::string_view left = text; !left.empty();) {
    const auto comma = std::min(left.find(','), left.size());
    const auto part = trimmed(left.substr(0, comma));
    left.remove_prefix(std::min(comma + 1, left.size()));
    if (part.empty()) continue;
    const auto endpoint = parse_one(part, default_port);
    if (!endpoint) return refused(part, "is not an address");
    endpoints.push_back(*endpoint);
  }
  if (endpoints.empty()) return refused(text, "names no address");
  if (endpoints.size() > kBootstrapServersMax) return refused("the list", "is too long");
  return endpoints;
}

}  // namespace millrace::cli
