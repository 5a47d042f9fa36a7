#include "node/config/access_policy.h"

#include <fmt/format.h>

namespace millrace::node {
namespace {

constexpr const char* kAuthorizerSetting = "authorizer.class.name";
constexpr const char* kSuperUsersSetting = "super.users";
constexpr const char* kOpenSetting = "allow.everyone.if.no.acl.found";
constexpr std::string_view kStandardAuthorizer =
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
/// The authorizer of Kafka with ZooKeeper; it evaluates ACLs in the same way.
constexpr std::string_view kAclAuthorizer = "kafka.security.authorizer.AclAuthorizer";

}  // namespace

Result<std::optional<controller::AccessPolicy>> access_policy_of(const Settings& settings) {
  const auto authorizer = settings.text(kAuthorizerSetting);
  if (authorizer.empty()) return std::optional<controller::AccessPolicy>();
  if (authorizer != kStandardAuthorizer && authorizer != kAclAuthorizer) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("{}: '{}' is Java code, which cannot run here; {} decides by ACLs",
                            kAuthorizerSetting, authorizer, kStandardAuthorizer));
  }
  auto super_users = controller::parse_super_users(settings.text(kSuperUsersSetting));
  if (!super_users) {
    return fail(ErrorCode::kInvalidConfig,
                fmt::format("{}: {}", kSuperUsersSetting, super_users.error().message));
  }
  return std::optional(
      controller::AccessPolicy{std::move(*super_users), settings.get_bool(kOpenSetting)});
}

std::vector<std::string> access_warnings(const Settings& settings) {
  const auto super_users = settings.text(kSuperUsersSetting);
  if (settings.text(kAuthorizerSetting).empty()) {
    if (super_users.empty() && !settings.is_set(kOpenSetting)) return {};
    return {fmt::format("{} and {} have no effect without {}: everybody may do everything",
                        kSuperUsersSetting, kOpenSetting, kAuthorizerSetting)};
  }
  if (super_users.empty() && !settings.get_bool(kOpenSetting))
    return {"super.users is empty: unless an ACL allows it already, nobody can create ACLs"};
  if (super_users.find(",User:") != std::string::npos ||
      super_users.find(", User:") != std::string::npos)
    return {"super.users has a comma between users, which makes them one name: write a semicolon"};
  for (const auto& user :
       controller::parse_super_users(super_users).value_or(controller::SuperUsers())) {
    if (!user.starts_with("User:") || user.starts_with("User: ") ||
        user.find(" #") != std::string::npos)
      return {fmt::format("super.users has '{}'; a client's principal is exactly User:NAME", user)};
  }
  return {};
}

}  // namespace millrace::node
