#include "cli/commands/commands.h"
#include "cli/commands/group_choice.h"

namespace millrace::cli {

Command group_list_command() {
  return {
      .path = "group list",
      .summary = "List consumer groups and share groups",
      .details = "Asks every node for the groups that it coordinates.",
      .shape = {.fields = {{"name", FieldType::kString, "id of the group"},
                           {"state", FieldType::kString,
                            "Stable, Empty; PreparingRebalance, CompletingRebalance (classic); "
                            "Assigning, Reconciling (consumer)"},
                           {"protocol_type", FieldType::kString,
                            "consumer, connect or another; empty for offsets without members"},
                           {"coordinator_id", FieldType::kInteger, "node that coordinates it"},
                           {"type", FieldType::kString,
                            "classic, consumer for the protocol of KIP-848, or share"}},
                .columns = {{"GROUP", "name"},
                            {"STATE", "state"},
                            {"COORDINATOR", "coordinator_id"},
                            {"PROTOCOL_TYPE", "protocol_type", true},
                            {"TYPE", "type"}},
                .name = "name"},
      .examples = {{"millrace group list", "one row a group"},
                   {"millrace group list -o json | jq '.items[] | select(.state == \"Empty\")'",
                    "groups without members"}},
      .answer = list_groups,
  };
}

}  // namespace millrace::cli
