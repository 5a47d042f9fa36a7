#pragma once

#include <map>
#include <string>
#include <string_view>

namespace millrace::node {

/// The parts of a GET or HEAD request that are passed to a handler.
struct HttpRequest {
  std::string path;                          // as the client sent it
  std::map<std::string, std::string> query;  // decoded; of a repeated name, the last value
};

/// Splits a request target such as "/metrics?topic=a%20b". A parameter without "=" has an empty
/// value, and a "%" that begins no valid escape stands for itself.
HttpRequest parse_request_target(std::string_view target);

}  // namespace millrace::node
