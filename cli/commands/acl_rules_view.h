#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/client.h"
#include "cli/commands/acl_words.h"
#include "cli/output/json.h"
#include "cli/output/shape.h"
#include "proto/kafka/messages/delete_acls.h"

/// ACLs as any Kafka cluster reports them. Codes that this release does not know are preserved.
namespace millrace::cli {

struct AclEntry {
  std::int8_t resource_type = 0;
  std::string resource_name;
  std::int8_t pattern_type = kLiteralPattern;
  std::string principal;
  std::string host;
  std::int8_t operation = 0;
  std::int8_t permission = 0;

  friend auto operator<=>(const AclEntry&, const AclEntry&) = default;
};

/// Selects ACLs; DescribeAcls has the same fields.
using AclFilter = kafka::DeleteAclsRequest::DeleteAclsFilter;
/// The filter that matches every ACL.
AclFilter any_acl();

/// Returns the ACLs that match at least one of the filters, sorted and without duplicates.
Answer<std::vector<AclEntry>> find_acls(Client& client, const std::vector<AclFilter>& filters);

/// Whether the cluster's millrace.version lets networks match as hosts. True for a cluster without
/// that feature. Problems: the ApiVersions request fails.
Answer<bool> networks_match(Client& client);

/// "User:ann" for "ann": most principals are users.
std::string principal_named(const std::string& text);

/// Omits the field "result" if `result` is null.
Json acl_json(const AclEntry& acl, const char* result);
/// The shape of acl_json() items. `result_text` describes the field "result"; "" omits the field.
Shape acl_shape(const std::string& result_text);
/// "allow User:ann read on topic orders from 10.0.0.9"
std::string acl_sentence(const AclEntry& acl);

}  // namespace millrace::cli
