#include "node/http/router.h"

#include <algorithm>

#include "base/check.h"

namespace millrace::node {

void HttpRouter::add(const std::string& path, HttpServer::Handler handler) {
  add_unlisted(path, std::move(handler));
  index_ += path + "\n";
}

void HttpRouter::add_unlisted(const std::string& path, HttpServer::Handler handler,
                              std::vector<std::string> further_methods) {
  CHECK(!routes_.contains(path));
  routes_.emplace(path, Route{std::move(handler), std::move(further_methods)});
}

void HttpRouter::handle(const HttpRequest& request, HttpServer::Respond respond) {
  const auto found = routes_.find(request.path);
  const bool is_allowed = request.method == "GET" || request.method == "HEAD" ||
                          (found != routes_.end() &&
                           std::ranges::count(found->second.further_methods, request.method) > 0);
  if (!is_allowed)
    return std::move(respond)({405, "text/plain", "this path does not have that method\n"});
  if (found != routes_.end()) return found->second.handler(request, std::move(respond));
  for (auto& [prefix, handler] : not_found_below_) {
    if (request.path.starts_with(prefix)) return handler(request, std::move(respond));
  }
  if (request.path != "/")
    return std::move(respond)({.status = 404, .body = "there is no such page; try\n" + index_});
  if (home_page_ && request.header("accept").find("text/html") != std::string_view::npos)
    return home_page_(request, std::move(respond));
  std::move(respond)({.body = index_, .headers = {{"Vary", "Accept"}}});
}

}  // namespace millrace::node
