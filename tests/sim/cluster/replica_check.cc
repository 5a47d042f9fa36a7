#include "tests/sim/cluster/replica_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/topic_traits.h"
#include "tests/sim/cluster/mirror/mirror_oracle.h"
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

bool is_compacted(const controller::Topic& topic) {
  const auto policy = topic.configs.find("cleanup.policy");
  return broker::is_internal_topic(topic.name) ||
         (policy != topic.configs.end() && policy->second.find("compact") != std::string::npos);
}

/// Whether a transactional batch above the log start has no marker after it.
bool stores_open_transaction(SimFileSystem& disk, const broker::PartitionStats& replica) {
  std::set<ProducerId> open;
  for (const StoredAt& batch : stored_batches(disk, replica.topic, replica.id.partition)) {
    const kafka::BatchHeader& header = batch.header;
    if (header.is_control()) {
      open.erase(header.producer_id);
    } else if (header.is_transactional() && header.end_offset() > replica.log_start) {
      open.insert(header.producer_id);
    }
  }
  return !open.empty();
}

/// The source of a mirror may delete the first records of an open transaction before `higher` has
/// them. `lower` then has a lower last stable offset, but only while it stores later records of
/// that transaction.
bool is_explained_by_deletion(SimFileSystem& disk_of_lower, const broker::PartitionStats& lower,
                              const broker::PartitionStats& higher) {
  const Offset start = std::max(lower.log_start, higher.log_start);
  return lower.topic == kMirroredTopic && start > Offset(0) && lower.last_stable_offset <= start &&
         (lower.log_start < start || higher.last_stable_offset < higher.log_end) &&
         stores_open_transaction(disk_of_lower, lower);
}

}  // namespace

void compare_replicas(SimCluster& cluster) {
  std::map<TopicPartitionId, std::vector<Committed>> replicas;
  for (const auto& [id, stats] : cluster.all_replicas()) {
    const controller::Topic* const topic = cluster.topic(stats.topic);
    if (topic == nullptr || stats.is_offline || stats.high_watermark <= local_start_of(stats))
      continue;
    auto batches = stored_batches(cluster.disk(id), stats.topic, stats.id.partition);
    if (batches.empty()) continue;
    // A follower may receive a high watermark before it has written the records below it.
    const Offset end = std::min(stats.high_watermark, batches.back().header.end_offset());
    replicas[stats.id].push_back(
        {id, local_start_of(stats), end, is_compacted(*topic), std::move(batches)});
  }
  for (const auto& [id, all] : replicas) {
    for (std::size_t i = 1; i < all.size(); ++i) {
      if (agree(all[0], all[i]) && agree(all[i - 1], all[i])) continue;
      cluster.violate(fmt::format(
          "I4: replicas of partition {} on nodes {}, {} and {} differ below "
          "their high watermarks",
          id.partition.value(), all[0].node.value(), all[i - 1].node.value(), all[i].node.value()));
    }
  }
}

void compare_open_transactions(SimCluster& cluster) {
  auto replicas = cluster.all_replicas();
  std::erase_if(replicas, [](const auto& each) {
    const broker::PartitionStats& stats = each.second;
    // A follower may have the metadata with a new log start before it deletes the records.
    const bool is_deleting = stats.tier && stats.tier->local_start < stats.log_start;
    return is_deleting || stats.is_offline || !stats.is_in_sync ||
           stats.high_watermark != stats.log_end;
  });
  for (const auto& [node, a] : replicas) {
    for (const auto& [other, b] : replicas) {
      if (a.id != b.id || a.log_end != b.log_end || a.last_stable_offset >= b.last_stable_offset ||
          is_explained_by_deletion(cluster.disk(node), a, b))
        continue;
      cluster.violate(fmt::format(
          "T9: {}-{} ends at {} with last stable offset {} on node {}, and {} on node {}", a.topic,
          a.id.partition.value(), a.log_end.value(), a.last_stable_offset.value(), node.value(),
          b.last_stable_offset.value(), other.value()));
    }
  }
}

bool has_converged(const SimCluster& cluster) {
  std::map<TopicPartitionId, std::vector<broker::PartitionStats>> replicas;
  for (auto& [node, stats] : cluster.all_replicas()) replicas[stats.id].push_back(std::move(stats));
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
