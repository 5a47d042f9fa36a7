#include "cli/commands/commands.h"
#include "cli/commands/group_choice.h"
#include "cli/commands/group_view.h"
#include "proto/kafka/messages/delete_groups.h"

namespace millrace::cli {
namespace {

Answer<void> delete_group(Client& client, const std::string& name) {
  const auto coordinator = coordinator_of(client, name);
  if (!coordinator) return problem(coordinator.error());
  auto response = coordinator->session->ask<kafka::DeleteGroupsResponse>(
      [&](std::int16_t) {
        kafka::DeleteGroupsRequest request;
        request.groups_names = {name};
        return request;
      },
      true);
  if (!response) return problem(std::move(response).error());
  const auto error = response->results.at(0).error_code;
  if (error == kafka::KafkaError::kNone) return {};
  const bool has_members = error == kafka::KafkaError::kNonEmptyGroup;
  const bool is_unknown = error == kafka::KafkaError::kGroupIdNotFound;
  return problem(refused_by_node(error,
                                 has_members  ? "it has members; stop its consumers first"
                                 : is_unknown ? "there is no such group"
                                              : "",
                                 name, "cannot delete group " + name));
}

Outcome delete_groups(Context& context) {
  const auto& invocation = context.invocation();
  if (!invocation.has("--yes")) {
    return Outcome::failed(usage_problem("--yes", "not deleting without --yes",
                                         "a deleted group begins anew where auto.offset.reset "
                                         "says; millrace group describe shows what it has read"));
  }
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  Outcome outcome;
  for (const auto& name : invocation.arguments()) {
    if (auto deleted = delete_group(**client, name); !deleted) {
      outcome.errors.push_back(std::move(deleted).error());
    } else {
      outcome.items.push_back({{"name", name}, {"result", "deleted"}});
    }
  }
  return outcome;
}

}  // namespace

Command group_delete_command() {
  return {
      .path = "group delete",
      .summary = "Delete groups and what they have committed",
      .details = "Refused while a group has members.",
      .argument = {.name = "GROUP", .text = "groups to delete", .max = -1},
      .options = {all_groups_option(),
                  {.names = "-y,--yes", .text = "delete them", .kind = ValueKind::kFlag}},
      .shape = {.fields = {{"name", FieldType::kString, "id of the group"},
                           {"result", FieldType::kString, "deleted"}},
                .columns = {{"GROUP", "name"}, {"RESULT", "result"}},
                .name = "name"},
      .examples = {{"millrace group delete billing --yes", "one group"}},
      .answer = with_all_groups<delete_groups>,
  };
}

}  // namespace millrace::cli
