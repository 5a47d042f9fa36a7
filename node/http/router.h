#pragma once

#include <map>
#include <string>

#include "node/http/http_server.h"

namespace millrace::node {

/// Passes each request to the handler of its path. "/" lists the paths in the order in which they
/// were added, and any other path gets 404 with that list.
///
/// Add all routes before the server starts; from then on only the server's loop uses the router.
class HttpRouter {
 public:
  /// Requires: the path has no handler yet.
  void add(const std::string& path, HttpServer::Handler handler);
  void handle(const HttpRequest& request, HttpServer::Respond respond);

 private:
  std::map<std::string, HttpServer::Handler> handlers_;
  std::string index_;  // the paths, one on each line
};

}  // namespace millrace::node
