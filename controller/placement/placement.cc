#include "controller/placement/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "controller/metadata/broker_flags.h"
#include "controller/metadata/leadership.h"
#include "controller/metadata/replication.h"
#include "controller/placement/spread.h"

namespace millrace::controller {
namespace {

/// The brokers that serve, or all, with what they have of the topic.
std::vector<Candidate> candidates_for(const MetadataImage& image, const Topic* topic, bool all) {
  std::map<NodeId, Candidate> candidates;
  for (const auto& [id, broker] : image.brokers()) {
    if (all || !broker.fenced)
      candidates.emplace(id, Candidate{id, broker.rack, 0, 0, broker.fenced});
  }
  const auto count = [&](NodeId id, std::size_t Candidate::* what) {
    if (const auto found = candidates.find(id); found != candidates.end()) ++(found->second.*what);
  };
  for (std::size_t i = 0; topic != nullptr && i < topic->partitions.size(); ++i) {
    const auto& replicas = topic->partitions[i].replicas;
    if (!replicas.empty()) count(replicas.front(), &Candidate::leaders);
    for (const auto id : replicas) count(id, &Candidate::replicas);
  }
  std::vector<Candidate> result;
  for (auto& [id, candidate] : candidates) result.push_back(std::move(candidate));
  return result;
}

/// Changes nothing if fewer than `factor` candidates would remain.
Status try_remove_cordoned(const MetadataImage& image, std::int32_t factor,
                           std::vector<Candidate>& candidates) {
  const auto is_closed = [&](const Candidate& each) { return is_cordoned(image, each.id); };
  const auto cordoned = std::ranges::count_if(candidates, is_closed);
  if (cordoned > 0 && std::ssize(candidates) - cordoned < factor) {
    return fail(ErrorCode::kInvalidReplicationFactor,
                fmt::format("replication factor {} needs more nodes: {} of {} are cordoned; run "
                            "millrace node uncordon, or ask for fewer replicas",
                            factor, cordoned, candidates.size()));
  }
  std::erase_if(candidates, is_closed);
  return {};
}

Status check_factor(const MetadataImage& image, std::int32_t factor) {
  if (factor < 1) {
    return fail(ErrorCode::kInvalidReplicationFactor,
                fmt::format("replication factor {} is not at least 1", factor));
  }
  if (factor == 1) return {};
  if (const auto why = why_one_replica(image)) {
    return fail(ErrorCode::kInvalidReplicationFactor,
                fmt::format("replication factor {}: {}", factor, *why));
  }
  const auto nodes = image.brokers().size();
  if (static_cast<std::size_t>(factor) <= nodes) return {};
  return fail(
      ErrorCode::kInvalidReplicationFactor,
      fmt::format("replication factor {} is more than the {} registered node{}; start more, "
                  "or ask for fewer replicas",
                  factor, nodes, nodes == 1 ? "" : "s"));
}

}  // namespace

Result<std::vector<std::vector<NodeId>>> place(const MetadataImage& image, const Topic* topic,
                                               std::int32_t count, std::int32_t replication_factor,
                                               bool is_essential) {
  RETURN_IF_ERROR(check_factor(image, replication_factor));
  auto candidates = candidates_for(image, topic, replication_factor > 1);
  if (auto removed = try_remove_cordoned(image, replication_factor, candidates);
      !removed && !is_essential)
    return fail(removed.error());
  if (std::all_of(candidates.begin(), candidates.end(),
                  [](const Candidate& candidate) { return candidate.fenced; })) {
    return fail(ErrorCode::kInvalidReplicationFactor, "no broker is ready yet; try again");
  }
  return spread(std::move(candidates), image.partition_count(), static_cast<std::size_t>(count),
                static_cast<std::size_t>(replication_factor));
}

Status check_assignment(const MetadataImage& image, const std::vector<NodeId>& replicas,
                        const SmallList<NodeId, 4>& current) {
  if (replicas.empty()) {
    return fail(ErrorCode::kInvalidReplicaAssignment, "a partition without replicas");
  }
  for (auto at = replicas.begin(); at != replicas.end(); ++at) {
    if (image.broker(*at) == nullptr) {
      return fail(ErrorCode::kInvalidReplicaAssignment,
                  fmt::format("there is no broker {}", at->value()));
    }
    if (is_cordoned(image, *at) && !contains(current, *at)) {
      return fail(ErrorCode::kInvalidReplicaAssignment,
                  fmt::format("broker {0} is cordoned and gets no new replicas; millrace node "
                              "uncordon {0} reverses that",
                              at->value()));
    }
    if (std::find(replicas.begin(), at, *at) != at) {
      return fail(ErrorCode::kInvalidReplicaAssignment,
                  fmt::format("broker {} twice in one partition", at->value()));
    }
  }
  const auto why = replicas.size() > 1 ? why_one_replica(image) : std::nullopt;
  if (why) return fail(ErrorCode::kInvalidReplicaAssignment, *why);
  return {};
}

Partition new_partition(const MetadataImage& image, std::vector<NodeId> replicas,
                        std::int32_t min_isr, const LeaderChoice& choice) {
  Partition partition;
  partition.min_isr = min_isr;
  const auto serves = [&](NodeId id) {
    const auto* broker = image.broker(id);
    return broker != nullptr && !broker->fenced;
  };
  for (const auto id : replicas) {
    const auto* broker = image.broker(id);
    partition.directories.push_back(broker == nullptr ? DirectoryId() : broker->directory);
    if (serves(id)) partition.isr.push_back(id);
  }
  // Fenced brokers lead only when they serve again, and are in sync only alone.
  if (partition.isr.empty()) partition.isr.push_back(replicas.front());
  partition.replicas = std::move(replicas);
  partition.leader = choice.choose(partition, serves);
  return partition;
}

}  // namespace millrace::controller
