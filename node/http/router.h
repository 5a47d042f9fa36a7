#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/http/http_server.h"

namespace millrace::node {

/// Passes each request to the handler of its path. "/" lists the paths in the order in which they
/// were added, and any other path gets 404 with that list. Methods other than GET and HEAD get 405,
/// unless the route names them.
///
/// Add all routes before the server starts; from then on only the server's loop uses the router.
class HttpRouter {
 public:
  /// Requires: the path has no handler yet.
  void add(const std::string& path, HttpServer::Handler handler);
  /// Like add(), but the list leaves the path out.
  void add_unlisted(const std::string& path, HttpServer::Handler handler,
                    std::vector<std::string> further_methods = {});
  /// Clients that accept HTML get this page for "/", instead of the list.
  void set_home_page(HttpServer::Handler handler) { home_page_ = std::move(handler); }
  /// Unknown paths that begin with `prefix` go to this handler, instead of getting the list.
  void set_not_found_below(std::string prefix, HttpServer::Handler handler) {
    not_found_below_[std::move(prefix)] = std::move(handler);
  }

  void handle(const HttpRequest& request, HttpServer::Respond respond);

 private:
  struct Route {
    HttpServer::Handler handler;
    std::vector<std::string> further_methods;
  };

  std::map<std::string, Route> routes_;
  HttpServer::Handler home_page_;
  std::map<std::string, HttpServer::Handler> not_found_below_;
  std::string index_;  // the paths, one on each line
};

}  // namespace millrace::node
