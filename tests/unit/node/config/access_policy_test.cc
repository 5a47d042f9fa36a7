#include "node/config/access_policy.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

constexpr const char* kStandard = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

Settings with(const char* authorizer, const char* super_users) {
  Settings settings;
  REQUIRE(settings.set("authorizer.class.name", authorizer));
  REQUIRE(settings.set("super.users", super_users));
  return settings;
}

TEST_CASE("access policy: super users keep the commas and spaces of certificate subjects") {
  const auto settings = with(kStandard, "User:CN=a, OU=b ; User:admin");
  const auto policy = access_policy_of(settings).value().value();
  REQUIRE(policy.super_users == controller::SuperUsers{"User:CN=a, OU=b", "User:admin"});
  REQUIRE_FALSE(policy.allow_without_acls);
  REQUIRE(access_warnings(settings).empty());
}

TEST_CASE("access policy: a foreign authorizer and a super user without type are refused") {
  REQUIRE_ERROR(access_policy_of(with("a.B", "User:admin")), ErrorCode::kInvalidConfig);
  REQUIRE_ERROR(access_policy_of(with(kStandard, "admin")), ErrorCode::kInvalidConfig);
}

TEST_CASE("access policy: settings that lock out or protect nothing give a warning") {
  REQUIRE_FALSE(access_policy_of(with("", "admin")).value());
  REQUIRE(access_warnings(with("", "User:admin")).size() == 1);
  REQUIRE(access_warnings(with(kStandard, "")).size() == 1);
  REQUIRE(access_warnings(with(kStandard, "User:a,User:b")).size() == 1);
  REQUIRE(access_warnings(Settings()).empty());
}

}  // namespace
}  // namespace millrace::node
