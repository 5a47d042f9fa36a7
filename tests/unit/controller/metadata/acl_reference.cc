#include "tests/unit/controller/metadata/acl_reference.h"

#include <algorithm>

namespace millrace::controller {
namespace {

bool is_about(const Acl& acl, const AccessQuestion& question) {
  if (acl.resource != question.type) return false;
  if (acl.pattern == PatternType::kPrefixed)
    return question.name.substr(0, acl.name.size()) == acl.name;
  return acl.name == question.name || acl.name == "*";
}

bool is_same_host(const std::string& a, const std::string& b) {
  return std::ranges::any_of(spellings_of_hosts(), [&](const auto& row) {
    return std::ranges::count(row, a) == 1 && std::ranges::count(row, b) == 1;
  });
}

bool is_operation(const Acl& acl, Operation asked) {
  using enum Operation;
  if (acl.operation == kAll || acl.operation == asked) return true;
  if (acl.permission == Permission::kDeny) return false;
  if (asked == kDescribe) return std::set{kRead, kWrite, kDelete, kAlter}.contains(acl.operation);
  if (asked == kDescribeConfigs) return acl.operation == kAlterConfigs;
  return false;
}

}  // namespace

const std::vector<std::vector<std::string>>& spellings_of_hosts() {
  static const std::vector<std::vector<std::string>> kRows{
      {"10.0.0.1", "::ffff:10.0.0.1", "0:0:0:0:0:ffff:a00:1"},
      {"10.0.0.2"},
      {"2001:db8::1", "2001:db8:0:0:0:0:0:1", "2001:0DB8::0001"},
      {"::1", "0:0:0:0:0:0:0:1"},
  };
  return kRows;
}

bool reference_fits(const Acl& acl, const AccessQuestion& question) {
  return is_about(acl, question) &&
         (acl.principal == question.principal || acl.principal == "User:*") &&
         (acl.host == "*" || is_same_host(acl.host, question.host)) &&
         is_operation(acl, question.operation);
}

bool reference_allows(const Acls& acls, const AccessPolicy& policy,
                      const AccessQuestion& question) {
  if (policy.super_users.contains(question.principal)) return true;
  bool is_any_about = false;
  bool is_allowed = false;
  for (const Acl& acl : acls) {
    if (is_about(acl, question)) is_any_about = true;
    if (!reference_fits(acl, question)) continue;
    if (acl.permission == Permission::kDeny) return false;
    is_allowed = true;
  }
  return is_any_about ? is_allowed : policy.allow_without_acls;
}

bool reference_allows_any(const Acls& acls, const AccessPolicy& policy, AccessQuestion question) {
  // No ACL of the tests has this letter: it stands for any name that none was written for.
  std::vector<std::string> names{"z"};
  for (const Acl& acl : acls) {
    if (acl.name != "*") names.push_back(acl.name);
    names.push_back(acl.name + "z");
  }
  return std::ranges::any_of(names, [&](const std::string& name) {
    question.name = name;
    return reference_allows(acls, policy, question);
  });
}

}  // namespace millrace::controller
