#include "broker/sasl/bearer_token.h"

#include <algorithm>

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

/// Parses the message with a byte of value 1 in place of each bar.
Result<BearerMessage> parse_with_bars(std::string message) {
  std::ranges::replace(message, '|', '\x01');
  return parse_bearer_message(message);
}

TEST_CASE("OAUTHBEARER: the token and the authorization id are read, and extensions are skipped") {
  const auto plain = parse_with_bars("n,,|auth=Bearer a.b.c||").value();
  REQUIRE(plain.token == "a.b.c");
  REQUIRE(plain.authorization_id.empty());
  const auto full = parse_with_bars("n,a=a=2Cb=3D,|host=h|auth=bearer  t|trace=1||").value();
  REQUIRE(full.token == "t");
  REQUIRE(full.authorization_id == "a,b=");
}

TEST_CASE("OAUTHBEARER: a malformed message is refused without repeating the token") {
  for (const char* message :
       {"", "|", "||", "n,,||", "n,,|auth=Bearer ||", "n,,|auth=Bearer secret|",
        "y,,|auth=Bearer secret||", "n,,|auth=Basic secret||", "auth=Bearer secret||",
        "n,,|auth=Bearer secret|auth=Bearer secret||"}) {
    CAPTURE(message);
    const auto parsed = parse_with_bars(message);
    REQUIRE_ERROR(parsed, ErrorCode::kMalformed);
    REQUIRE(parsed.error().message.find("secret") == std::string::npos);
  }
}

}  // namespace
}  // namespace millrace::broker
