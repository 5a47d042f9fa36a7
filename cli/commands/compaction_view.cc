#include "cli/commands/compaction_view.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace millrace::cli {

namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;
using LogDirsRequests = std::map<NodeId, DescribeLogDirsRequest>;

/// Builds one request for each leader, for the partitions of `topics` that it leads.
LogDirsRequests log_dirs_requests(const kafka::MetadataResponse& metadata,
                                  const std::set<std::string>& topics) {
  LogDirsRequests requests;
  for (const auto& topic : metadata.topics) {
    const std::string name = topic.name.value_or("");
    if (!topics.contains(name)) continue;
    std::map<NodeId, std::vector<PartitionIndex>> led;
    for (const auto& partition : topic.partitions)
      if (partition.leader_id != kNoNode)
        led[partition.leader_id].push_back(partition.partition_index);
    for (auto& [leader, partitions] : led) {
      auto& request = requests[leader];
      if (!request.topics) request.topics.emplace();
      auto& asked = request.topics->emplace_back();
      asked.topic = name;
      asked.partitions = std::move(partitions);
    }
  }
  return requests;
}

}  // namespace

CompactionView::CompactionView(Client& client, const kafka::MetadataResponse& metadata,
                               const std::set<std::string>& topics) {
  for (const auto& [leader, request] : log_dirs_requests(metadata, topics)) {
    const auto node = client.advertised_node(metadata, leader);
    if (!node) continue;
    const auto response = (*node)->ask<DescribeLogDirsResponse>(
        [&request = request](std::int16_t) { return request; });
    if (!response) continue;
    for (const auto& directory : response->results) take(directory);
  }
}

void CompactionView::take(const DescribeLogDirsResponse::DescribeLogDirsResult& directory) {
  for (const auto& topic : directory.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.compacted_end == kNoOffset) continue;
      states_[{topic.name, partition.partition_index.value()}] = {
          partition.compacted_end, static_cast<int>(std::lround(100 * partition.dirty_ratio)),
          partition.compaction_error};
    }
  }
}

void CompactionView::add_to(Json& partition, const std::string& topic) const {
  const auto found = states_.find({topic, partition["partition"].get<int>()});
  const bool is_known = found != states_.end();
  const bool has_failed = is_known && !found->second.error.empty();
  partition["compacted_end"] = is_known ? Json(found->second.end.value()) : Json();
  partition["dirty_percent"] = is_known ? Json(found->second.dirty_percent) : Json();
  partition["compaction_error"] = has_failed ? Json(found->second.error) : Json();
}

std::vector<std::string> CompactionView::lines(const std::string& topic) const {
  std::vector<std::string> lines;
  int most = -1;
  for (auto at = states_.lower_bound({topic, 0}); at != states_.end() && at->first.first == topic;
       ++at) {
    most = std::max(most, at->second.dirty_percent);
    if (at->second.error.empty()) continue;
    lines.push_back(
        fmt::format("{}-{} cannot be compacted: {}", topic, at->first.second, at->second.error));
  }
  if (most >= 0) {
    lines.insert(lines.begin(),
                 fmt::format("{}: at most {} % of a partition's full segments wait for compaction",
                             topic, most));
  }
  return lines;
}

std::vector<Field> compaction_fields() {
  return {
      {"compacted_end", FieldType::kInteger,
       "below this offset no key has two records; null unless the topic is compacted", true},
      {"dirty_percent", FieldType::kInteger,
       "percentage of the full segments that was never compacted", true},
      {"compaction_error", FieldType::kString,
       "the error of the last compaction; null if it did not fail", true},
  };
}

}  // namespace millrace::cli
