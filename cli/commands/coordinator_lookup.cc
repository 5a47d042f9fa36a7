#include "cli/commands/coordinator_lookup.h"

#include "proto/kafka/messages/find_coordinator.h"

namespace millrace::cli {

Answer<FoundCoordinator> find_coordinator(Client& client, CoordinatorKind kind,
                                          const std::string& key) {
  auto response = client.ask<kafka::FindCoordinatorResponse>([&](std::int16_t version) {
    constexpr std::int16_t kFirstWithManyKeys = 4;
    kafka::FindCoordinatorRequest request;
    request.key_type = static_cast<std::int8_t>(kind);
    if (version >= kFirstWithManyKeys) {
      request.coordinator_keys = {key};
    } else {
      request.key = key;
    }
    return request;
  });
  if (!response) return problem(std::move(response).error());
  if (response->coordinators.empty())
    return FoundCoordinator{response->error_code, response->error_message.value_or(""),
                            response->node_id};
  const auto& found = response->coordinators.front();
  return FoundCoordinator{found.error_code, found.error_message.value_or(""), found.node_id};
}

bool is_coordinator_changing(kafka::KafkaError error) {
  return error == kafka::KafkaError::kCoordinatorNotAvailable ||
         error == kafka::KafkaError::kCoordinatorLoadInProgress ||
         error == kafka::KafkaError::kNotCoordinator;
}

}  // namespace millrace::cli
