#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/cluster/cluster_world.h"
#include "tests/sim/cluster/stored_batches.h"

namespace millrace::sim {
namespace {

/// The part of a replica's log that the replica knows to be committed.
struct Committed {
  NodeId node;
  Offset start;
  Offset end;
  bool is_compacted;
  std::vector<StoredAt> batches;  // wholly or partly in that range
};

/// Each replica compacts independently, so this compares only the batches that both still have in
/// full.
bool agree_where_whole(const std::vector<kafka::BatchHeader>& a,
                       const std::vector<kafka::BatchHeader>& b) {
  std::map<Offset, kafka::BatchHeader> known;
  for (const auto& header : a) known[header.base_offset] = header;
  const auto is_whole = [](const kafka::BatchHeader& header) {
    return header.record_count == header.last_offset_delta + 1;
  };
  return std::all_of(b.begin(), b.end(), [&](const kafka::BatchHeader& header) {
    const auto found = known.find(header.base_offset);
    if (found == known.end()) return true;
    const kafka::BatchHeader& other = found->second;
    return header.end_offset() == other.end_offset() && header.leader_epoch == other.leader_epoch &&
           (!is_whole(header) || !is_whole(other) || header == other);
  });
}

/// Whether two replicas have the same batches in the range that both cover.
bool agree(const Committed& a, const Committed& b) {
  const Offset start = std::max(a.start, b.start);
  const Offset end = std::min(a.end, b.end);
  const auto part = [&](const Committed& replica) {
    std::vector<kafka::BatchHeader> part;
    for (const auto& each : replica.batches) {
      const auto& header = each.header;
      if (header.end_offset() > start && header.base_offset < end) part.push_back(header);
    }
    return part;
  };
  if (start >= end) return true;
  return a.is_compacted ? agree_where_whole(part(a), part(b)) : part(a) == part(b);
}

}  // namespace

/// I4: below both high watermarks two replicas are the same.
void ClusterWorld::compare_replicas() {
  std::map<TopicPartitionId, std::vector<Committed>> replicas;
  for (auto& [id, broker] : brokers_) {
    if (!broker.process) continue;
    for (const auto& stats : broker.process->partition_stats()) {
      if (stats.is_offline || stats.high_watermark <= stats.log_start) continue;
      auto batches = stored_batches(*broker.machine.disk, stats.topic, stats.id.partition);
      if (batches.empty()) continue;
      // A follower may receive a high watermark before it has written the records below it.
      const Offset end = std::min(stats.high_watermark, batches.back().header.end_offset());
      replicas[stats.id].push_back(
          {id, stats.log_start, end, is_compacted(stats.topic), std::move(batches)});
    }
  }
  for (const auto& [id, all] : replicas) {
    for (std::size_t i = 1; i < all.size(); ++i) {
      if (agree(all[0], all[i]) && agree(all[i - 1], all[i])) continue;
      oracle_.violate(fmt::format(
          "I4: replicas of partition {} on nodes {}, {} and {} differ below "
          "their high watermarks",
          id.partition.value(), all[0].node.value(), all[i - 1].node.value(), all[i].node.value()));
    }
  }
}

bool ClusterWorld::has_converged() const {
  std::map<TopicPartitionId, std::vector<broker::PartitionStats>> replicas;
  for (const auto& [id, broker] : brokers_) {
    if (!broker.process) continue;
    for (auto& stats : broker.process->partition_stats())
      replicas[stats.id].push_back(std::move(stats));
  }
  return !replicas.empty() && std::all_of(replicas.begin(), replicas.end(), [](const auto& each) {
    const auto& all = each.second;
    const auto leader =
        std::find_if(all.begin(), all.end(), [](const auto& stats) { return stats.is_leader; });
    return leader != all.end() && std::all_of(all.begin(), all.end(), [&](const auto& stats) {
             // A former leader may have deleted more records, for DeleteRecords.
             return !stats.is_offline && stats.log_end == leader->log_end &&
                    stats.high_watermark == leader->high_watermark &&
                    stats.log_start >= leader->log_start;
           });
  });
}

}  // namespace millrace::sim
