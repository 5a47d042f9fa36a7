#include "broker/sasl/plain_token.h"

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using namespace std::string_literals;

TEST_CASE("PLAIN token: the authorization id is empty or the user's name") {
  for (const auto& token : {"\0ann\0pen cil"s, "ann\0ann\0pen cil"s}) {
    const auto plain = parse_plain_token(token);
    REQUIRE_OK(plain);
    REQUIRE(plain->user == "ann");
    REQUIRE(plain->password == "pen cil");
  }
}

TEST_CASE("PLAIN token: a malformed token is rejected, and the error does not quote it") {
  const std::pair<std::string, const char*> kCases[] = {
      {"", "three parts"},
      {"ann", "three parts"},
      {"\0ann"s, "three parts"},
      {"\0ann\0pencil\0"s, "three parts"},
      {"\0\0pencil"s, "user name"},
      {"\0ann\0"s, "no password"},
      {"bob\0ann\0pencil"s, "another user"},
  };
  for (const auto& [token, reason] : kCases) {
    const auto plain = parse_plain_token(token);
    REQUIRE_FALSE(plain);
    REQUIRE(plain.error().message.find(reason) != std::string::npos);
    REQUIRE(plain.error().message.find("pencil") == std::string::npos);
  }
}

}  // namespace
}  // namespace millrace::broker
