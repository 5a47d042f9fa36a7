#include "cli/commands/node_conditions.h"

#include <algorithm>

#include "health/node_health_codec.h"
#include "proto/kafka/messages/describe_log_dirs.h"
#include "proto/kafka/messages/describe_node_health.h"

namespace millrace::cli {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;

namespace {

DescribeLogDirsRequest request_without_topics(std::int16_t /*version*/) {
  DescribeLogDirsRequest request;
  request.topics.emplace();
  return request;
}

DescribeLogDirsRequest request_for_led_partitions(const kafka::MetadataResponse& metadata,
                                                  NodeId leader) {
  DescribeLogDirsRequest request;
  request.topics.emplace();
  for (const auto& topic : metadata.topics) {
    std::vector<PartitionIndex> led;
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id == leader) led.push_back(partition.partition_index);
    }
    if (!led.empty()) request.topics->push_back({topic.name.value_or(""), std::move(led)});
  }
  return request;
}

/// For Apache Kafka, and for nodes of 0.4.0 and older.
std::optional<NodeCondition> read_condition_from_log_dirs(NodeSession& node) {
  if (!node.has(kafka::ApiKey::kDescribeLogDirs)) return std::nullopt;
  const auto response = node.ask<DescribeLogDirsResponse>(request_without_topics);
  if (!response) return std::nullopt;
  NodeCondition condition;
  condition.is_disk_full = std::any_of(response->results.begin(), response->results.end(),
                                       [](const auto& directory) { return directory.is_full; });
  if (!response->results.empty()) condition.slow_disk = response->results.front().slow_reason;
  condition.certificate = static_cast<CertificateCondition>(response->certificate_state);
  condition.certificate_problem = response->certificate_problem;
  condition.throttles = response->throttle;
  condition.topics_to_recompress = response->topics_to_recompress;
  condition.unknown_racks = response->unknown_racks;
  for (const auto& link : response->links) {
    condition.links.push_back(
        {link.node_id, link.is_broken, link.slow_round_trip_ms, link.has_other_metadata});
  }
  condition.has_authorizer = response->has_authorizer ||
                             response->error_code == kafka::KafkaError::kClusterAuthorizationFailed;
  return condition;
}

}  // namespace

Answer<health::NodeHealth> read_node_health(NodeSession& node, bool with_replicas) {
  CLI_LET(response, node.ask<kafka::DescribeNodeHealthResponse>([&](std::int16_t) {
    kafka::DescribeNodeHealthRequest request;
    request.with_replicas = with_replicas;
    return request;
  }));
  if (response.error_code == kafka::KafkaError::kClusterAuthorizationFailed)
    return health::NodeHealth{{.has_authorizer = true}, {}};
  auto report = health::decode_node_health(response.report.view());
  if (report && response.error_code == kafka::KafkaError::kNone) return *std::move(report);
  return problem({ExitCode::kFailed, "INVALID_REPORT", "",
                  response.error_message.value_or("its report cannot be parsed"), ""});
}

std::vector<LateTransaction> read_late_transactions(Client& client,
                                                    const kafka::MetadataResponse& metadata,
                                                    const std::map<NodeId, NodeCondition>& nodes) {
  std::vector<LateTransaction> late;
  for (const auto& each : nodes) {
    const auto node = client.advertised_node(metadata, each.first);
    if (!node) continue;
    const auto response = (*node)->ask<DescribeLogDirsResponse>(
        [&](std::int16_t) { return request_for_led_partitions(metadata, each.first); });
    if (!response || response->results.empty()) continue;
    for (const auto& topic : response->results.front().topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.late_producer_id != kNoProducerId)
          late.push_back({topic.name, partition.partition_index, partition.late_producer_id,
                          partition.late_transaction_offset});
      }
    }
  }
  return late;
}

Answer<void> check_sees_all_topics(Client& client) {
  const auto node = client.any_node();
  if (!node) return problem(node.error());
  if (!(*node)->has(kafka::ApiKey::kDescribeLogDirs)) return {};
  const auto response = client.ask<DescribeLogDirsResponse>(request_without_topics);
  if (!response) return problem(response.error());
  if (!response->hides_topics) return {};
  return problem({ExitCode::kFailed, "TOPIC_AUTHORIZATION_FAILED", "",
                  "this command has to see every topic, and ACLs hide some from this user",
                  "it needs describe and describe-configs on the topic '*'"});
}

Answer<void> check_leaders_have_listener(const kafka::MetadataResponse& metadata) {
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != kafka::KafkaError::kListenerNotFound) continue;
      return problem({ExitCode::kFailed, "LISTENER_NOT_FOUND", "",
                      "some partitions are led by nodes that lack the listener that this command "
                      "is connected to",
                      "connect to a listener that all nodes have, or add this one to the others"});
    }
  }
  return {};
}

std::map<NodeId, NodeCondition> read_node_conditions(Client& client,
                                                     const kafka::MetadataResponse& metadata) {
  std::map<NodeId, NodeCondition> conditions;
  for (const auto& broker : metadata.brokers) {
    const auto node = client.advertised_node(metadata, broker.node_id);
    if (!node) continue;
    if ((*node)->has(kafka::ApiKey::kDescribeNodeHealth)) {
      if (auto report = read_node_health(**node, /*with_replicas=*/false))
        conditions[broker.node_id] = std::move(report->condition);
    } else if (auto condition = read_condition_from_log_dirs(**node)) {
      conditions[broker.node_id] = *std::move(condition);
    }
  }
  return conditions;
}

void add_fenced_brokers(const std::vector<NodeView>& nodes, const QuorumView& quorum,
                        kafka::MetadataResponse& metadata) {
  for (const auto& node : nodes) {
    const auto copies = quorum.of_node(node.id);
    const bool is_heard = std::any_of(copies.begin(), copies.end(),
                                      [](const auto& copy) { return !copy.is_silent(); });
    if (!node.fenced.value_or(false) || !is_heard) continue;
    // While all brokers are fenced, the node that responds lists itself.
    if (std::ranges::any_of(metadata.brokers,
                            [&](const auto& each) { return each.node_id == node.id; }))
      continue;
    auto& broker = metadata.brokers.emplace_back();
    broker.node_id = node.id;
    broker.host = node.host;
    broker.port = node.port;
  }
}

}  // namespace millrace::cli
