#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/acl_options.h"
#include "cli/commands/commands.h"
#include "cli/context.h"
#include "proto/kafka/messages/create_acls.h"

namespace millrace::cli {
namespace {

using kafka::CreateAclsRequest;
using kafka::CreateAclsResponse;
using kafka::KafkaError;

CreateAclsRequest request_for(const std::vector<AclEntry>& acls) {
  CreateAclsRequest request;
  for (const auto& acl : acls) {
    request.creations.push_back({acl.resource_type,
                                 acl.resource_name,
                                 acl.pattern_type,
                                 acl.principal,
                                 acl.host,
                                 acl.operation,
                                 acl.permission,
                                 {}});
  }
  return request;
}

Outcome create_acls(Context& context) {
  const auto acls = acls_from_flags(context.invocation());
  if (!acls) return Outcome::failed(acls.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto response = (*client)->change<CreateAclsResponse>(
      [&](std::int16_t) { return request_for(*acls); },
      [](const CreateAclsResponse& answer) {
        return std::any_of(answer.results.begin(), answer.results.end(), [](const auto& result) {
          return result.error_code == KafkaError::kNotController;
        });
      });
  if (!response) return Outcome::failed(response.error());
  Outcome outcome;
  for (std::size_t i = 0; i < std::min(acls->size(), response->results.size()); ++i) {
    const auto& result = response->results[i];
    const auto& acl = (*acls)[i];
    if (result.error_code == KafkaError::kNone) {
      outcome.items.push_back(acl_json(acl, "created"));
      const auto why = ineffective_acl_warning(acl);
      if (why && std::ranges::count(outcome.notes, "warning: " + *why) == 0)
        outcome.notes.push_back("warning: " + *why);
    } else {
      outcome.errors.push_back(refused_by_node(result.error_code, result.error_message.value_or(""),
                                               acl.principal,
                                               fmt::format("cannot {}", acl_sentence(acl))));
    }
  }
  return outcome;
}

std::vector<Option> acl_create_options() {
  auto options = acl_entry_options();
  for (auto& option : new_acl_resource_options()) options.push_back(std::move(option));
  for (auto& option : acl_role_options()) options.push_back(std::move(option));
  return options;
}

}  // namespace

Command acl_create_command() {
  return {
      .path = "acl create",
      .summary = "Create ACLs",
      .details =
          "Creates an ACL for each named user, operation and resource; without --operation, the "
          "operation is all. A user who may read, write, delete or alter a resource may also "
          "describe it. A deny ACL overrides every allow ACL. An ACL that already exists is not an "
          "error. The flags are those of kafka-acls.sh --add.",
      .options = acl_create_options(),
      .shape = acl_shape("created"),
      .examples = {{"millrace acl create --allow-principal ann --consumer --topic orders --group "
                    "billing",
                    "an application that reads one topic"},
                   {"millrace acl create --allow-principal shop --producer --topic shop. "
                    "--resource-pattern-type prefixed",
                    "an application that writes to all topics whose names begin with shop."},
                   {"millrace acl create --deny-principal '*' --deny-host 10.0.0.9 --operation "
                    "write --topic orders",
                    "deny all writes to the topic from that address"}},
      .answer = create_acls,
  };
}

}  // namespace millrace::cli
