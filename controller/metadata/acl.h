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
  kLiteral = 3,   // the resource of this name; "*" stands for all of the type
  kPrefixed = 4,  // those whose names begin so; "*" is a character like any other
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
/// Of a literal pattern or a host: any.
inline constexpr std::string_view kAnyName = "*";
inline constexpr std::string_view kAnyPrincipal = "User:*";

/// One rule: who may or may not do what, from where, on which resources.
struct Acl {
  ResourceType resource = ResourceType::kTopic;
  PatternType pattern = PatternType::kLiteral;
  std::string name;       // of the resource, or how it begins
  std::string principal;  // TYPE:NAME
  std::string host;       // an address, or "*"
  Operation operation = Operation::kAll;
  Permission permission = Permission::kAllow;

  friend auto operator<=>(const Acl&, const Acl&) = default;
};

/// As Kafka's tools write them: Topic, DescribeConfigs.
std::string_view name_of(ResourceType type);
std::string_view name_of(Operation operation);
/// `Allow User:alice Read on Topic 'orders' from *`.
std::string describe(const Acl& acl);

using Acls = SharedSet<Acl>;

/// From this millrace.version on, the host of an ACL can be a network.
inline constexpr std::int16_t kAclNetworksVersion = 4;

/// Rules that a cluster may have.
inline constexpr std::size_t kAclsMax = 50'000;

/// Of a resource's name, a principal or a host. Longer names are covered by a prefix.
inline constexpr std::size_t kAclTextBytesMax = 1'000;

/// Errors: kInvalidRequest, one sentence. Nothing in the metadata breaks this.
Status check_acl(const Acl& acl);

/// Which rules to tell or to delete. What is not set fits all.
struct AclFilter {
  enum class Pattern : std::int8_t {
    kAny = 1,    // a rule with this very name, literal or prefixed
    kMatch = 2,  // every rule that applies to a resource of this name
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

/// Whether a rule's pattern is for the resource of this name; its type is not looked at.
bool applies_to(const Acl& acl, std::string_view name);
bool fits(const AclFilter& filter, const Acl& acl);

}  // namespace millrace::controller
