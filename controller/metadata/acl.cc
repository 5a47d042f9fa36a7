#include "controller/metadata/acl.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace millrace::controller {
namespace {

template <class T>
bool fits_value(const std::optional<T>& wanted, const T& value) {
  return !wanted || *wanted == value;
}

bool fits_pattern(const AclFilter& filter, const Acl& acl) {
  using enum AclFilter::Pattern;
  if (filter.pattern == kMatch) return !filter.name || applies_to(acl, *filter.name);
  const bool is_wanted_type = filter.pattern == kAny || static_cast<std::int8_t>(filter.pattern) ==
                                                            static_cast<std::int8_t>(acl.pattern);
  return is_wanted_type && fits_value(filter.name, acl.name);
}

}  // namespace

std::string_view name_of(ResourceType type) {
  switch (type) {
    case ResourceType::kTopic:
      return "Topic";
    case ResourceType::kGroup:
      return "Group";
    case ResourceType::kCluster:
      return "Cluster";
    case ResourceType::kTransactionalId:
      return "TransactionalId";
    case ResourceType::kDelegationToken:
      return "DelegationToken";
    case ResourceType::kUser:
      return "User";
  }
  return "Unknown";
}

std::string_view name_of(Operation operation) {
  constexpr std::array<std::string_view, 16> kNames{"Unknown",
                                                    "Any",
                                                    "All",
                                                    "Read",
                                                    "Write",
                                                    "Create",
                                                    "Delete",
                                                    "Alter",
                                                    "Describe",
                                                    "ClusterAction",
                                                    "DescribeConfigs",
                                                    "AlterConfigs",
                                                    "IdempotentWrite",
                                                    "CreateTokens",
                                                    "DescribeTokens",
                                                    "TwoPhaseCommit"};
  const auto number = static_cast<std::size_t>(operation);
  return number < kNames.size() ? kNames.at(number) : kNames.front();
}

std::string describe(const Acl& acl) {
  return fmt::format("{} {} {} on {} '{}'{} from {}",
                     acl.permission == Permission::kDeny ? "Deny" : "Allow", acl.principal,
                     name_of(acl.operation), name_of(acl.resource), acl.name,
                     acl.pattern == PatternType::kPrefixed ? " (prefix)" : "", acl.host);
}

Status check_acl(const Acl& acl) {
  if (std::max({acl.name.size(), acl.principal.size(), acl.host.size()}) > kAclTextBytesMax) {
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("a field of the ACL has more than {} bytes; a prefixed ACL covers a "
                            "resource with a longer name",
                            kAclTextBytesMax));
  }
  if (acl.name.empty()) {
    return fail(ErrorCode::kInvalidRequest, "the resource of an ACL has no name");
  }
  if (acl.resource == ResourceType::kCluster && acl.name != kClusterResource) {
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("the cluster as a resource is called {}, not '{}'", kClusterResource,
                            acl.name));
  }
  const auto colon = acl.principal.find(':');
  if (colon == std::string::npos || colon == 0 || colon + 1 == acl.principal.size()) {
    return fail(
        ErrorCode::kInvalidRequest,
        fmt::format("the principal '{}' is not TYPE:NAME, such as User:alice", acl.principal));
  }
  if (acl.host.empty()) {
    return fail(ErrorCode::kInvalidRequest, "the host of an ACL is empty; * stands for all hosts");
  }
  return {};
}

bool applies_to(const Acl& acl, std::string_view name) {
  if (acl.pattern == PatternType::kPrefixed) return name.starts_with(acl.name);
  return acl.name == name || acl.name == kAnyName;
}

bool fits(const AclFilter& filter, const Acl& acl) {
  return fits_value(filter.resource, acl.resource) && fits_pattern(filter, acl) &&
         fits_value(filter.principal, acl.principal) && fits_value(filter.host, acl.host) &&
         fits_value(filter.operation, acl.operation) &&
         fits_value(filter.permission, acl.permission);
}

}  // namespace millrace::controller
