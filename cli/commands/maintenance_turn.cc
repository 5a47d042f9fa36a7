#include "cli/commands/maintenance_turn.h"

#include "cli/client/explain.h"

namespace millrace::cli {

Answer<std::optional<MaintenanceTurn>> describe_turn(Client& client) {
  CLI_LET(node, client.any_node());
  if (!node->has(kafka::ApiKey::kManageMaintenance)) return std::optional<MaintenanceTurn>();
  CLI_LET(response, client.ask<kafka::ManageMaintenanceResponse>(
                        [](std::int16_t) { return kafka::ManageMaintenanceRequest(); }));
  if (response.error_code != kafka::KafkaError::kNone)
    return problem(refused_by_node(response.error_code, response.error_message.value_or(""), "",
                                   "cannot describe the turn for maintenance"));
  return response.turns.empty() ? std::nullopt : std::optional(response.turns.front());
}

std::optional<health::MaintenanceState> read_maintenance_state(Client& client) {
  const auto turn = describe_turn(client).value_or(std::nullopt);
  if (!turn) return std::nullopt;
  return {{turn->node_id, turn->held_ms, turn->reason}};
}

}  // namespace millrace::cli
