#pragma once

#include <cstdint>
#include <string>

#include "cli/client/client.h"

namespace millrace::cli {

/// With the numbers of FindCoordinator.
enum class CoordinatorKind : std::int8_t { kGroup = 0, kTransaction = 1 };

struct FoundCoordinator {
  kafka::KafkaError error;
  std::string message;
  NodeId node;
};
/// Asks once.
Answer<FoundCoordinator> find_coordinator(Client& client, CoordinatorKind kind,
                                          const std::string& key);

/// Whether asking again a little later may help.
bool is_coordinator_changing(kafka::KafkaError error);

}  // namespace millrace::cli
