#include "node/http/router.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("the router calls the handler of a path, and otherwise lists the paths") {
  HttpRouter router;
  for (const char* path : {"/b", "/a"}) {
    router.add(path, [path](const HttpRequest& request, HttpServer::Respond respond) {
      std::move(respond)({.body = path + request.query.at("x")});
    });
  }
  const auto page = [](const HttpRequest&, HttpServer::Respond respond) {
    std::move(respond)({.body = "page"});
  };
  router.add_unlisted("/session", page, {"POST"});
  router.set_home_page(page);
  const auto get = [&](std::string_view target, const char* method = "GET",
                       const char* accept = "*/*") {
    HttpRequest request = parse_request_target(target);
    request.method = method;
    request.headers["accept"] = accept;
    HttpResponse response;
    router.handle(request, [&](HttpResponse sent) { response = std::move(sent); });
    return response;
  };
  REQUIRE(get("/a?x=1").body == "/a1");
  REQUIRE(get("/").body == "/b\n/a\n");
  REQUIRE(get("/", "GET", "text/html,*/*;q=0.8").body == "page");
  REQUIRE(get("/session", "POST").body == "page");
  for (const char* path : {"/a", "/session", "/none"}) REQUIRE(get(path, "DELETE").status == 405);
  REQUIRE(get("/a/").status == 404);
  REQUIRE(get("/a/").body.ends_with("/b\n/a\n"));
}

}  // namespace millrace::node
