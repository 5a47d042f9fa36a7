#include "cli/commands/acl_rules_view.h"

#include <fmt/format.h>

#include <set>

#include "cli/client/api_versions_request.h"
#include "controller/metadata/acl.h"
#include "controller/metadata/version_feature.h"
#include "proto/kafka/messages/api_versions.h"
#include "proto/kafka/messages/describe_acls.h"

namespace millrace::cli {
namespace {

using kafka::DescribeAclsRequest;
using kafka::DescribeAclsResponse;

DescribeAclsRequest describe_acls_request(const AclFilter& filter) {
  DescribeAclsRequest request;
  request.resource_type_filter = filter.resource_type_filter;
  request.resource_name_filter = filter.resource_name_filter;
  request.pattern_type_filter = filter.pattern_type_filter;
  request.principal_filter = filter.principal_filter;
  request.host_filter = filter.host_filter;
  request.operation = filter.operation;
  request.permission_type = filter.permission_type;
  return request;
}

}  // namespace

AclFilter any_acl() {
  AclFilter filter;
  filter.resource_type_filter = kAnyAclNumber;
  filter.resource_name_filter.reset();
  filter.pattern_type_filter = kAnyAclNumber;
  filter.principal_filter.reset();
  filter.host_filter.reset();
  filter.operation = kAnyAclNumber;
  filter.permission_type = kAnyAclNumber;
  return filter;
}

Answer<std::vector<AclEntry>> find_acls(Client& client, const std::vector<AclFilter>& filters) {
  std::set<AclEntry> found;
  for (const auto& filter : filters) {
    const auto response = client.ask<DescribeAclsResponse>(
        [&](std::int16_t) { return describe_acls_request(filter); });
    if (!response) return problem(response.error());
    if (response->error_code != kafka::KafkaError::kNone) {
      return problem(refused_by_node(response->error_code, response->error_message.value_or(""), "",
                                     "cannot list ACLs"));
    }
    for (const auto& resource : response->resources) {
      for (const auto& acl : resource.acls) {
        found.insert({resource.resource_type, resource.resource_name, resource.pattern_type,
                      acl.principal, acl.host, acl.operation, acl.permission_type});
      }
    }
  }
  return std::vector<AclEntry>(found.begin(), found.end());
}

Answer<bool> networks_match(Client& client) {
  CLI_LET(versions, client.ask<kafka::ApiVersionsResponse>(api_versions_request));
  if (versions.error_code != kafka::KafkaError::kNone)
    return problem(refused_by_node(versions.error_code, "", "", "cannot read the feature levels"));
  return std::ranges::none_of(versions.finalized_features, [](const auto& feature) {
    return feature.name == controller::kVersionFeature &&
           feature.max_version_level < controller::kAclNetworksVersion;
  });
}

std::string principal_named(const std::string& text) {
  return text.find(':') == std::string::npos ? "User:" + text : text;
}

Json acl_json(const AclEntry& acl, const char* result) {
  Json json = {{"permission", word_of(permission_words(), acl.permission)},
               {"principal", acl.principal},
               {"operation", word_of(operation_words(), acl.operation)},
               {"resource_type", word_of(resource_words(), acl.resource_type)},
               {"resource_name", acl.resource_name},
               {"pattern_type", word_of(pattern_words(), acl.pattern_type)},
               {"host", acl.host}};
  if (result != nullptr) json["result"] = result;
  return json;
}

Shape acl_shape(const std::string& result_text) {
  Shape shape;
  shape.fields = {
      {"permission", FieldType::kString, "allow or deny; deny overrides allow"},
      {"principal", FieldType::kString, "the principal, as TYPE:NAME; User:* is every user"},
      {"operation", FieldType::kString, "such as read; all is every operation"},
      {"resource_type", FieldType::kString,
       "topic, group, cluster, transactional-id, delegation-token or user"},
      {"resource_name", FieldType::kString, "name or prefix of the resource"},
      {"pattern_type", FieldType::kString, "literal, where * is every name, or prefixed"},
      {"host", FieldType::kString, "client address that the ACL applies to; * is every address"}};
  shape.columns = {{"PERMISSION", "permission"},
                   {"PRINCIPAL", "principal"},
                   {"OPERATION", "operation"},
                   {"RESOURCE", "resource_type"},
                   {"NAME", "resource_name"},
                   {"PATTERN", "pattern_type"},
                   {"HOST", "host"}};
  shape.name = "principal";
  if (result_text.empty()) return shape;
  shape.fields.push_back({"result", FieldType::kString, result_text});
  shape.columns.push_back({"RESULT", "result"});
  return shape;
}

std::string acl_sentence(const AclEntry& acl) {
  const bool is_prefix = word_of(pattern_words(), acl.pattern_type) == "prefixed";
  return fmt::format("{} {} {} on {} {}{}{}", word_of(permission_words(), acl.permission),
                     acl.principal, word_of(operation_words(), acl.operation),
                     word_of(resource_words(), acl.resource_type), acl.resource_name,
                     is_prefix ? "..." : "", acl.host == "*" ? "" : " from " + acl.host);
}

}  // namespace millrace::cli
