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

/// ACLs as the command has them from any cluster: numbers that are new to it stay what they are.
namespace millrace::cli {

/// One rule.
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

/// Which rules are meant; DescribeAcls has the same fields.
using AclFilter = kafka::DeleteAclsRequest::DeleteAclsFilter;
/// The filter that fits everything.
AclFilter any_acl();

/// The rules that one of the filters fits, each once, in order.
Answer<std::vector<AclEntry>> find_acls(Client& client, const std::vector<AclFilter>& filters);

/// Whether the cluster's millrace.version lets networks match as hosts. True for a cluster without
/// that feature. Problems: the ApiVersions request fails.
Answer<bool> networks_match(Client& client);

/// "User:ann" for "ann": most principals are users.
std::string principal_named(const std::string& text);

/// `result` is left out where it is null.
Json acl_json(const AclEntry& acl, const char* result);
/// Of items made by acl_json(), with `result` meaning this; "" for none.
Shape acl_shape(const std::string& result_text);
/// "allow User:ann read on topic orders from every host"
std::string acl_sentence(const AclEntry& acl);

}  // namespace millrace::cli
