#pragma once

#include <string>
#include <utility>
#include <vector>

namespace millrace::node {

struct HttpResponse {
  int status = 200;
  std::string content_type = "text/plain; charset=utf-8";
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers{};
  bool closes_connection = false;
  /// Closes the connection if more than half of all are in use. A browser keeps several open, and
  /// must leave room for probes and for Prometheus.
  bool yields_connection = false;
};

}  // namespace millrace::node
