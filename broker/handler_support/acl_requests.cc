#include "broker/handler_support/acl_requests.h"

#include "base/utf8.h"
#include "broker/requests/error_map.h"
#include "controller/metadata/security_level.h"

namespace millrace::broker {
namespace {

using controller::Permission;
using kafka::KafkaError;

/// Converts a numeric ACL field in a request, such as the operation, to its enum. The valid values
/// are `first` to `last`; a filter may also have kAny.
template <class Enum>
struct AclField {
  static constexpr std::int8_t kAny = 1;

  const char* name;
  Enum first;
  Enum last;

  [[nodiscard]] Result<Enum> parse(std::int8_t number) const {
    if (number >= static_cast<std::int8_t>(first) && number <= static_cast<std::int8_t>(last))
      return static_cast<Enum>(number);
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("the {} of an ACL is one of {} to {}, not {}", name,
                            static_cast<int>(first), static_cast<int>(last), number));
  }
  [[nodiscard]] Result<std::optional<Enum>> parse_or_any(std::int8_t number) const {
    if (number == kAny) return std::optional<Enum>();
    ASSIGN_OR_RETURN(const Enum value, parse(number));
    return std::optional(value);
  }
};

constexpr AclField<ResourceType> kResourceField{"resource type", ResourceType::kTopic,
                                                ResourceType::kUser};
constexpr AclField<controller::PatternType> kPatternField{
    "pattern type", controller::PatternType::kLiteral, controller::PatternType::kPrefixed};
constexpr AclField<controller::AclFilter::Pattern> kPatternFilterField{
    "pattern type", controller::AclFilter::Pattern::kAny,
    controller::AclFilter::Pattern::kPrefixed};
constexpr AclField<Operation> kOperationField{"operation", Operation::kAll,
                                              Operation::kTwoPhaseCommit};
constexpr AclField<Permission> kPermissionField{"permission", Permission::kDeny,
                                                Permission::kAllow};

}  // namespace

AclError to_acl_error(const Error& error) {
  return {to_kafka(error.code), error.message};
}

std::optional<AclError> check_acl_request(HandlerContext& context, const Call& call,
                                          Operation operation) {
  if (!context.access(call).cluster(operation)) {
    return AclError{KafkaError::kClusterAuthorizationFailed,
                    fmt::format("not allowed to {} ACLs: that needs {} on the cluster",
                                operation == Operation::kAlter ? "change" : "see",
                                controller::name_of(operation))};
  }
  if (context.config().authorizer != nullptr) return std::nullopt;
  return AclError{KafkaError::kSecurityDisabled,
                  fmt::format("node {} has no authorizer: set authorizer.class.name and "
                              "super.users on every node, and restart them",
                              context.config().node_id.value())};
}

std::optional<AclError> check_acl_changes(HandlerContext& context, const Call& call,
                                          std::size_t count, std::size_t count_max) {
  if (auto refusal = check_acl_request(context, call, Operation::kAlter)) return refusal;
  if (auto why = controller::why_no_security(context.metadata().image()))
    return AclError{KafkaError::kUnsupportedVersion, std::move(*why)};
  if (count <= count_max) return std::nullopt;
  return AclError{
      KafkaError::kPolicyViolation,
      fmt::format("more than {} ACLs or filters in one request; send several requests", count_max)};
}

Result<controller::Acl> parse_acl(const kafka::CreateAclsRequest::AclCreation& creation) {
  controller::Acl acl{
      .name = creation.resource_name, .principal = creation.principal, .host = creation.host};
  ASSIGN_OR_RETURN(acl.resource, kResourceField.parse(creation.resource_type));
  ASSIGN_OR_RETURN(acl.pattern, kPatternField.parse(creation.resource_pattern_type));
  ASSIGN_OR_RETURN(acl.operation, kOperationField.parse(creation.operation));
  ASSIGN_OR_RETURN(acl.permission, kPermissionField.parse(creation.permission_type));
  if (!is_utf8(acl.name) || !is_utf8(acl.principal) || !is_utf8(acl.host))
    return fail(ErrorCode::kInvalidRequest,
                "the resource name, principal or host of the ACL is not UTF-8");
  RETURN_IF_ERROR(controller::check_acl(acl));
  return acl;
}

Result<controller::AclFilter> parse_acl_filter(
    const kafka::DeleteAclsRequest::DeleteAclsFilter& asked) {
  controller::AclFilter filter{.name = asked.resource_name_filter,
                               .principal = asked.principal_filter,
                               .host = asked.host_filter};
  ASSIGN_OR_RETURN(filter.resource, kResourceField.parse_or_any(asked.resource_type_filter));
  ASSIGN_OR_RETURN(filter.pattern, kPatternFilterField.parse(asked.pattern_type_filter));
  ASSIGN_OR_RETURN(filter.operation, kOperationField.parse_or_any(asked.operation));
  ASSIGN_OR_RETURN(filter.permission, kPermissionField.parse_or_any(asked.permission_type));
  return filter;
}

}  // namespace millrace::broker
