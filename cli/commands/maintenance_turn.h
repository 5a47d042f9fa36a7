#pragma once

#include <optional>

#include "cli/client/client.h"
#include "health/cluster_snapshot.h"
#include "proto/kafka/messages/manage_maintenance.h"

namespace millrace::cli {

using MaintenanceTurn = kafka::ManageMaintenanceResponse::Turn;

/// Returns nothing if no node holds the turn, or if the node that responds knows no turns.
Answer<std::optional<MaintenanceTurn>> describe_turn(Client& client);

/// The same for a health report, which goes on without it if the request fails.
std::optional<health::MaintenanceState> read_maintenance_state(Client& client);

}  // namespace millrace::cli
