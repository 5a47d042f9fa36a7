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
  const auto get = [&](std::string_view target) {
    HttpResponse response;
    router.handle(parse_request_target(target),
                  [&](HttpResponse sent) { response = std::move(sent); });
    return response;
  };
  REQUIRE(get("/a?x=1").body == "/a1");
  REQUIRE(get("/").body == "/b\n/a\n");
  REQUIRE(get("/a/").status == 404);
  REQUIRE(get("/a/").body.ends_with("/b\n/a\n"));
}

}  // namespace millrace::node
