#include "cli/offline/add_scram.h"

#include "security/scram_keys.h"
#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

using controller::ScramMechanism;

Answer<std::vector<controller::ScramChange>> parsed(const std::string& text) {
  return parse_add_scram(
      {text}, [](const std::string& user) -> Answer<std::string> { return "asked for " + user; });
}

/// Whether the keys are those of the password.
bool accepts(const controller::ScramChange& change, const std::string& password) {
  const auto hash =
      change.id.mechanism == ScramMechanism::kSha256 ? ScramHash::kSha256 : ScramHash::kSha512;
  const auto& credential = change.credential.value();
  const auto keys =
      scram_keys(hash, salted_password(hash, password, credential.salt, credential.iterations));
  return keys == ScramKeys{credential.stored_key, credential.server_key};
}

}  // namespace

TEST_CASE("add-scram: passwords are parsed with and without quotes") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"SCRAM-SHA-256=[name=alice,password=alice-secret]", "alice-secret"},
      {"SCRAM-SHA-512=[password=\"a,b=c\",name=alice]", "a,b=c"},
      {"SCRAM-SHA-256=[ name=alice , password=a=b,]", "a=b"},
      {"SCRAM-SHA-256=[name=\"alice\",password=pw\"d]", "pw\"d"},
      {"SCRAM-SHA-256=[name=alice,iterations=5000,password=x,salt=N3E=]", "x"},
      {"SCRAM-SHA-256=[name=alice]", "asked for alice"},
  };
  for (const auto& [text, password] : cases) {
    CAPTURE(text);
    const auto users = parsed(text);
    REQUIRE(users.has_value());
    REQUIRE(users->at(0).id.user == "alice");
    REQUIRE(accepts(users->at(0), password));
  }
  const auto salted = parsed(cases[4].first);
  REQUIRE(salted->at(0).credential->salt == "7q");
  REQUIRE(salted->at(0).credential->iterations == 5000);
}

TEST_CASE("add-scram: the keys of Kafka's own example") {
  const auto users =
      parsed("SCRAM-SHA-512=[name=alice,iterations=8192,salt=\"N3E=\",saltedpassword=\"YCE=\"]");
  REQUIRE(users.has_value());
  const auto& credential = users->at(0).credential.value();
  REQUIRE(credential.salt == "7q");
  REQUIRE(credential.iterations == 8192);
  // As kafka-storage 4.3.1 makes them.
  REQUIRE(credential.stored_key.substr(0, 4) == "\x71\x76\xA3\x49");
  REQUIRE(credential.server_key.substr(0, 4) == "\x4C\x61\x7C\x0E");
}

TEST_CASE("add-scram: each credential gets its own salt") {
  const auto text = "SCRAM-SHA-256=[name=alice,password=x]";
  REQUIRE(parsed(text)->at(0).credential->salt != parsed(text)->at(0).credential->salt);
}

TEST_CASE("add-scram: mistakes are reported without the password") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"SCRAM-SHA-1=[name=a,password=s3cret]", "neither"},
      {"s3cret", "neither"},
      {"SCRAM-SHA-256=name=a,password=s3cret", "square brackets"},
      {"SCRAM-SHA-256=[password=s3cret]", "names no user"},
      {"SCRAM-SHA-256=[name=a,password=x,s3cret]", "without '='"},
      {"SCRAM-SHA-256=[name=a,pasword=s3cret]", "none of name, password"},
      {"SCRAM-SHA-256=[name=a,password=x,s3cret=y]", "none of name, password"},
      {"SCRAM-SHA-256=[name=*,password=s3cret]", "stands for everybody"},
      {"SCRAM-SHA-256=[name=a,password=]", "empty password"},
      {"SCRAM-SHA-256=[name=a,password=s3cret,iterations=100]", "4096 to 16384"},
      {"SCRAM-SHA-256=[name=a,password=s3cret,salt=!!]", "salt that is not base64"},
      {"SCRAM-SHA-256=[name=a,saltedpassword=N3E=]", "without its salt"},
      {"SCRAM-SHA-256=[name=a,saltedpassword=N3E=,salt=N3E=,password=s3cret]", "both"},
  };
  for (const auto& [text, expected] : cases) {
    CAPTURE(text);
    const auto users = parsed(text);
    REQUIRE_FALSE(users.has_value());
    REQUIRE(users.error().exit == ExitCode::kUsage);
    REQUIRE(users.error().message.find(expected) != std::string::npos);
    REQUIRE((users.error().message + users.error().hint).find("s3cret") == std::string::npos);
  }
  const std::string user = "SCRAM-SHA-256=[name=a,password=x]";
  REQUIRE_FALSE(parse_add_scram({user, user}, nullptr).has_value());
}

}  // namespace millrace::cli
