#include "node/http/http_request.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("a request target is split into its path and decoded query parameters") {
  using Query = std::map<std::string, std::string>;
  for (const auto& [target, query] : std::vector<std::pair<std::string, Query>>{
           {"/p", {}},
           {"/p?&&=x", {}},
           {"/p?a=1&b", {{"a", "1"}, {"b", ""}}},
           {"/p?a=1&a=2=?", {{"a", "2=?"}}},
           {"/p?a%20b=c+d%26%2b", {{"a b", "c d&+"}}},
           {"/p?a=%zz%4z%4&b=%", {{"a", "%zz%4z%4"}, {"b", "%"}}}}) {
    CAPTURE(target);
    const auto request = parse_request_target(target);
    REQUIRE(request.path == "/p");
    REQUIRE(request.query == query);
  }
}

}  // namespace millrace::node
