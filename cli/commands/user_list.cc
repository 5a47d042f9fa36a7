#include "cli/commands/commands.h"
#include "cli/commands/user_credentials.h"
#include "cli/context.h"

namespace millrace::cli {
namespace {

Outcome list_users(Context& context) {
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  auto found = find_users(**client, context.invocation().arguments());
  if (!found) return Outcome::failed(found.error());
  Outcome outcome;
  for (const auto& user : found->users) outcome.items.push_back(user_json(user, nullptr));
  outcome.errors = std::move(found->missing);
  return outcome;
}

}  // namespace

Command user_list_command() {
  return {
      .path = "user list",
      .summary = "List the SCRAM users",
      .details =
          "Lists all users, or the named ones. Users that authenticate with a certificate are not "
          "listed: the cluster stores nothing about them.",
      .argument = {.name = "NAME", .text = "users to show", .max = -1},
      .shape = user_shape(""),
      .examples = {{"millrace user list", "all"},
                   {"millrace user list -o name", "their names, one a line, for scripts"}},
      .answer = list_users,
  };
}

}  // namespace millrace::cli
