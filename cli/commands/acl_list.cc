#include "cli/commands/acl_options.h"
#include "cli/commands/commands.h"
#include "cli/context.h"

namespace millrace::cli {
namespace {

constexpr const char* kListedPattern = "any";

Outcome list_acls(Context& context) {
  const auto filters = described_filters(context.invocation(), kListedPattern);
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
                     .text = "rules for this user; those for everybody have User:*",
                     .repeatable = true});
  options.push_back({.names = "--host",
                     .value = "ADDRESS",
                     .text = "with --principal: rules with this very address",
                     .repeatable = true});
  options.push_back({.names = "--operation",
                     .value = "NAME",
                     .text = "rules about this operation",
                     .repeatable = true});
  return options;
}

}  // namespace

Command acl_list_command() {
  return {
      .path = "acl list",
      .summary = "List the rules that say who may do what",
      .details =
          "All, or those that fit every flag that is given. millrace acl check tells which of them "
          "decides.",
      .options = acl_list_options(),
      .shape = acl_shape(""),
      .examples = {{"millrace acl list", "all"},
                   {"millrace acl list --topic orders --resource-pattern-type match",
                    "every rule that counts for a topic, also prefixed ones and those for '*'"},
                   {"millrace acl list --principal ann", "what is said about a user"}},
      .answer = list_acls,
  };
}

}  // namespace millrace::cli
