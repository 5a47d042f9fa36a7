#include "node/console/login_sessions.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("login sessions: a session expires, and one user cannot displace the others") {
  const controller::ScramCredentials none;
  MonotonicTime now;
  LoginSessions sessions("secret");
  const auto open = [&](const std::string& user) {
    return sessions.open({user, {}}, now += Duration(1));
  };
  const std::string of_ann = open("ann");
  const std::string first_of_bob = open("bob");
  for (std::size_t i = 0; i < kLoginSessionsPerUserMax; ++i) open("bob");
  REQUIRE(!sessions.find(first_of_bob, none, now));
  REQUIRE(sessions.find(of_ann, none, now) == "ann");
  REQUIRE(!sessions.find(of_ann, none, now + kLoginSessionLifetime));
  REQUIRE(LoginSessions("another secret").open({"ann", {}}, now) != of_ann);
  for (std::size_t i = kLoginSessionsPerUserMax; i < kLoginSessionsMax; ++i)
    open(std::to_string(i));
  REQUIRE(!sessions.find(of_ann, none, now));
}

}  // namespace millrace::node
