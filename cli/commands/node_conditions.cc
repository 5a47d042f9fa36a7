#include "cli/commands/node_conditions.h"

#include <algorithm>

#include "proto/kafka/messages/describe_log_dirs.h"

namespace millrace::cli {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;

namespace {

DescribeLogDirsRequest about_no_topic(std::int16_t /*version*/) {
  DescribeLogDirsRequest request;
  request.topics.emplace();
  return request;
}

}  // namespace

Answer<void> check_sees_all_topics(Client& client) {
  const auto node = client.any_node();
  if (!node) return problem(node.error());
  if (!(*node)->has(kafka::ApiKey::kDescribeLogDirs)) return {};
  const auto told = client.ask<DescribeLogDirsResponse>(about_no_topic);
  if (!told) return problem(told.error());
  if (!told->hides_topics) return {};
  return problem({ExitCode::kFailed, "TOPIC_AUTHORIZATION_FAILED", "",
                  "this command has to know every topic, and ACLs hide some from this user",
                  "it needs describe and describe-configs on the topic '*'"});
}

std::map<NodeId, NodeCondition> ask_conditions(Client& client,
                                               const kafka::MetadataResponse& metadata) {
  std::map<NodeId, NodeCondition> conditions;
  for (const auto& broker : metadata.brokers) {
    const auto node = client.advertised_node(metadata, broker.node_id);
    if (!node || !(*node)->has(kafka::ApiKey::kDescribeLogDirs)) continue;
    const auto told = (*node)->ask<DescribeLogDirsResponse>(about_no_topic);
    if (!told) continue;
    auto& condition = conditions[broker.node_id];
    condition.is_disk_full = std::any_of(told->results.begin(), told->results.end(),
                                         [](const auto& directory) { return directory.is_full; });
    condition.certificate = static_cast<CertificateCondition>(told->certificate_state);
    condition.certificate_problem = told->certificate_problem;
    condition.has_authorizer =
        told->has_authorizer || told->error_code == kafka::KafkaError::kClusterAuthorizationFailed;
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
    auto& broker = metadata.brokers.emplace_back();
    broker.node_id = node.id;
    broker.host = node.host;
    broker.port = node.port;
  }
}

}  // namespace millrace::cli
