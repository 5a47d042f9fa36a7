#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "controller/metadata/shared_set.h"

/// Access control lists as the metadata holds them. All numbers are Kafka's, on the wire and in the
/// log.
namespace millrace::controller {

enum class ResourceType : std::int8_t {
  kTopic = 2,
  kGroup = 3,
  kCluster = 4,
  kTransactionalId = 5,
  kDelegationToken = 6,
  kUser = 7,
};
enum class PatternType : std::int8_t {
  kLiteral = 3,   // the resource with this name; "*" matches all of the type
  kPrefixed = 4,  // resources with this prefix; "*" is an ordinary character
};
enum class Operation : std::int8_t {
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12,
  kCreateTokens = 13,
  kDescribeTokens = 14,
  kTwoPhaseCommit = 15,
};
enum class Permission : std::int8_t { kDeny = 2, kAllow = 3 };

/// The name of the only resource of type kCluster.
inline constexpr std::string_view kClusterResource = "kafka-cluster";
/// The wildcard, as the name in a literal pattern or as a host.
inline constexpr std::string_view kAnyName = "*";
inline constexpr std::string_view kAnyPrincipal = "User:*";

/// Allows or denies a principal one operation, from a host, on the resources that match a pattern.
struct Acl {
  ResourceType resource = ResourceType::kTopic;
  PatternType pattern = PatternType::kLiteral;
  std::string name;       // the resource's name or prefix
  std::string principal;  // TYPE:NAME
  std::string host;       // an address, or "*"
  Operation operation = Operation::kAll;
  Permission permission = Permission::kAllow;

  friend auto operator<=>(const Acl&, const Acl&) = default;
};

/// Returns the names that Kafka's tools use, such as Topic and DescribeConfigs.
std::string_view name_of(ResourceType type);
std::string_view name_of(Operation operation);
/// `Allow User:alice Read on Topic 'orders' from *`.
std::string describe(const Acl& acl);

using Acls = SharedSet<Acl>;

/// From this millrace.version on, the host of an ACL can be a network.
inline constexpr std::int16_t kAclNetworksVersion = 4;

/// The most ACLs that a cluster may have.
inline constexpr std::size_t kAclsMax = 50'000;

/// The longest resource name, principal or host. A prefixed ACL covers longer resource names.
inline constexpr std::size_t kAclTextBytesMax = 1'000;

/// Validates an ACL; every ACL in the metadata passes. Errors: kInvalidRequest, with one sentence.
Status check_acl(const Acl& acl);

/// Selects the ACLs to describe or to delete. A field that is not set matches every ACL.
struct AclFilter {
  enum class Pattern : std::int8_t {
    kAny = 1,    // an ACL with exactly this name, literal or prefixed
    kMatch = 2,  // every ACL that applies to a resource with this name
    kLiteral = 3,
    kPrefixed = 4,
  };
  std::optional<ResourceType> resource;
  Pattern pattern = Pattern::kAny;
  std::optional<std::string> name;
  std::optional<std::string> principal;
  std::optional<std::string> host;
  std::optional<Operation> operation;
  std::optional<Permission> permission;

  friend bool operator==(const AclFilter&, const AclFilter&) = default;
};

/// Whether the ACL's pattern matches this resource name. The resource type is not compared.
bool applies_to(const Acl& acl, std::string_view name);
bool fits(const AclFilter& filter, const Acl& acl);

}  // namespace millrace::controller
