#include "cli/commands/scrub_view.h"

#include <algorithm>

#include "cli/text/moment.h"
#include "proto/kafka/messages/describe_log_dirs.h"

namespace millrace::cli {

namespace {

kafka::DescribeLogDirsRequest about_replicas_on(const kafka::MetadataResponse& metadata,
                                                NodeId node) {
  kafka::DescribeLogDirsRequest request;
  request.topics.emplace();
  for (const auto& topic : metadata.topics) {
    std::vector<PartitionIndex> held;
    for (const auto& partition : topic.partitions) {
      if (std::ranges::count(partition.replica_nodes, node) > 0)
        held.push_back(partition.partition_index);
    }
    if (!held.empty()) request.topics->push_back({topic.name.value_or(""), std::move(held)});
  }
  return request;
}

}  // namespace

ScrubView::ScrubView(Client& client, const kafka::MetadataResponse& metadata) {
  for (const auto& topic : metadata.topics) {
    for (const auto& each : topic.partitions)
      states_[{topic.name.value_or(""), each.partition_index.value()}] = {
          each.replica_nodes.size(), each.isr_nodes.size(), {}, {}};
  }
  for (const auto& broker : metadata.brokers) ask(client, metadata, broker.node_id);
}

void ScrubView::ask(Client& client, const kafka::MetadataResponse& metadata, NodeId node) {
  auto request = about_replicas_on(metadata, node);
  if (request.topics->empty()) return;
  const auto session = client.advertised_node(metadata, node);
  if (!session || !(*session)->has(kafka::ApiKey::kDescribeLogDirs)) return;
  const auto told =
      (*session)->ask<kafka::DescribeLogDirsResponse>([&](std::int16_t) { return request; });
  if (!told || told->results.empty()) return;
  for (const auto& topic : told->results.front().topics) {
    for (const auto& each : topic.partitions) {
      State& state = states_[{topic.name, each.partition_index.value()}];
      if (each.scrubbed_ms >= 0) state.scrubbed_ms.push_back(each.scrubbed_ms);
      if (each.damage.empty()) continue;
      state.damaged.push_back(node.value());
      damage_.push_back({topic.name, each.partition_index, node, each.damage, each.waits_for_repair,
                         state.replicas, state.in_sync});
    }
  }
}

void ScrubView::add_to(Json& partition, const std::string& topic) const {
  const State& state = states_.at({topic, partition["partition"].get<int>()});
  const bool is_known = !state.scrubbed_ms.empty() && state.scrubbed_ms.size() == state.replicas;
  partition["scrubbed_at"] =
      is_known ? Json(moment_text(TimestampMs(std::ranges::min(state.scrubbed_ms)))) : Json();
  partition["damaged_replicas"] = state.damaged;
}

std::vector<Field> scrub_fields() {
  return {
      {"scrubbed_at", FieldType::kString,
       "every replica was fully scrubbed since then; null if one never was, or does not report it",
       true},
      {"damaged_replicas", FieldType::kIntegers,
       "nodes that have found corruption and not repaired it yet"},
  };
}

}  // namespace millrace::cli
