#include "node/http/router.h"

#include "base/check.h"

namespace millrace::node {

void HttpRouter::add(const std::string& path, HttpServer::Handler handler) {
  CHECK(!handlers_.contains(path));
  handlers_.emplace(path, std::move(handler));
  index_ += path + "\n";
}

void HttpRouter::handle(const HttpRequest& request, HttpServer::Respond respond) {
  if (const auto found = handlers_.find(request.path); found != handlers_.end())
    return found->second(request, std::move(respond));
  if (request.path == "/") return std::move(respond)({.body = index_});
  std::move(respond)({.status = 404, .body = "there is no such page; try\n" + index_});
}

}  // namespace millrace::node
