#pragma once

#include <string>

#include "broker/requests/access.h"
#include "proto/kafka/errors/kafka_error.h"

/// Kafka's resource type ids in DescribeConfigs, AlterConfigs and IncrementalAlterConfigs.
namespace millrace::broker {

inline constexpr std::int8_t kTopicResource = 2;
inline constexpr std::int8_t kBrokerResource = 4;
inline constexpr std::int8_t kBrokerLoggerResource = 8;
inline constexpr std::int8_t kClientMetricsResource = 16;
inline constexpr std::int8_t kGroupResource = 32;

/// Returns kNone if the client may perform `operation` on the config resource, and otherwise the
/// authorization error. Topics and groups are checked against their own ACLs, and all other
/// resource types against the cluster's ACLs.
inline kafka::KafkaError check_config_access(const Access& access, Operation operation,
                                             std::int8_t type, const std::string& name) {
  using kafka::KafkaError;
  if (type == kTopicResource) {
    return access.topic(operation, name) ? KafkaError::kNone
                                         : KafkaError::kTopicAuthorizationFailed;
  }
  if (type == kGroupResource) {
    return access.group(operation, name) ? KafkaError::kNone
                                         : KafkaError::kGroupAuthorizationFailed;
  }
  return access.cluster(operation) ? KafkaError::kNone : KafkaError::kClusterAuthorizationFailed;
}

}  // namespace millrace::broker
