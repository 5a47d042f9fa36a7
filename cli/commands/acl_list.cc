#include "cli/commands/acl_options.h"
#include "cli/commands/commands.h"
#include "cli/context.h"

namespace millrace::cli {
namespace {

constexpr const char* kListedPattern = "any";

Outcome list_acls(Context& context) {
  const auto filters = acl_filters_from_flags(context.invocation(), kListedPattern);
  if (!filters) return Outcome::failed(filters.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto found = find_acls(**client, *filters);
  if (!found) return Outcome::failed(found.error());
  Outcome outcome;
  for (const auto& acl : *found) outcome.items.push_back(acl_json(acl, nullptr));
  return outcome;
}

std::vector<Option> acl_list_options() {
  auto options = acl_resource_options(kListedPattern);
  options.push_back({.names = "--principal",
                     .value = "USER",
                     .text = "ACLs of this user; ACLs for all users have User:*",
                     .repeatable = true});
  options.push_back({.names = "--host",
                     .value = "ADDRESS",
                     .text = "with --principal: ACLs with exactly this address",
                     .repeatable = true});
  options.push_back({.names = "--operation",
                     .value = "NAME",
                     .text = "ACLs for this operation",
                     .repeatable = true});
  return options;
}

}  // namespace

Command acl_list_command() {
  return {
      .path = "acl list",
      .summary = "List ACLs",
      .details =
          "Lists all ACLs, or those that match every given flag. millrace acl check shows which of "
          "them decides about an access.",
      .options = acl_list_options(),
      .shape = acl_shape(""),
      .examples = {{"millrace acl list", "all ACLs"},
                   {"millrace acl list --topic orders --resource-pattern-type match",
                    "every ACL that applies to a topic, including prefixed ACLs and those for '*'"},
                   {"millrace acl list --principal ann", "the ACLs of one user"}},
      .answer = list_acls,
  };
}

}  // namespace millrace::cli
