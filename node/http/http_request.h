#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace millrace::node {

/// The other end of a connection.
struct HttpClient {
  std::string host;  // its address
  bool is_loopback = false;
  bool is_tls = false;
  std::optional<std::string> certificate_principal{};
};

/// The parts of a request that are passed to a handler.
struct HttpRequest {
  std::string path;                          // as the client sent it
  std::map<std::string, std::string> query;  // decoded; of a repeated name, the last value
  std::string method = "GET";
  std::map<std::string, std::string, std::less<>> headers{};  // the names are in lower case
  HttpClient client{};

  /// Returns an empty text if the request lacks the header.
  [[nodiscard]] std::string_view header(std::string_view name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view() : found->second;
  }
};

/// Splits a request target such as "/metrics?topic=a%20b". A parameter without "=" has an empty
/// value, and a "%" that begins no valid escape stands for itself.
HttpRequest parse_request_target(std::string_view target);

}  // namespace millrace::node
