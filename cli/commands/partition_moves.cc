#include <algorithm>
#include <chrono>
#include <thread>

#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/placement/cluster_placement.h"
#include "cli/placement/replica_sizes.h"
#include "cli/placement/run_reassignments.h"

namespace millrace::cli {
namespace {

/// The time between the two samples from which the copy rate is computed.
constexpr std::chrono::milliseconds kSample{1000};

struct Progress {
  std::int64_t copied = 0;
  std::int64_t total = 0;
};

NodeId leader_of(const kafka::MetadataResponse& metadata, const MovingPartition& moving) {
  for (const auto& topic : metadata.topics) {
    if (topic.name != moving.topic) continue;
    for (const auto& partition : topic.partitions)
      if (partition.partition_index == moving.partition) return partition.leader_id;
  }
  return kNoNode;
}

/// Each adding replica has to copy as many bytes as the leader has.
Progress progress_of(const MovingPartition& moving, NodeId leader, const ReplicaSizes& sizes) {
  const auto whole = sizes.of(leader, moving.topic, moving.partition);
  Progress progress;
  for (const auto id : moving.adding) {
    progress.total += whole;
    progress.copied += std::min(whole, sizes.of(id, moving.topic, moving.partition));
  }
  return progress;
}

Json moving_json(const MovingPartition& moving, const Progress& before, const Progress& now) {
  const auto copied = now.copied - before.copied;
  const auto left = now.total - now.copied;
  Json seconds;
  if (left == 0) seconds = 0;
  if (left > 0 && copied > 0) seconds = (left + copied - 1) / copied;
  return {{"topic", moving.topic},
          {"partition", moving.partition.value()},
          {"replicas", ids_json(moving.replicas)},
          {"adding", ids_json(moving.adding)},
          {"removing", ids_json(moving.removing)},
          {"bytes_copied", now.copied},
          {"bytes_total", now.total},
          {"seconds_left", std::move(seconds)},
          {"throttle", moving.throttle.empty() ? Json() : Json(moving.throttle)}};
}

Outcome list_moves(Context& context) {
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto placement = read_placement(**client);
  if (!placement) return Outcome::failed(placement.error());
  Outcome outcome;
  if (placement->moving.empty()) {
    outcome.notes.emplace_back("no reassignment is in progress");
    return outcome;
  }
  std::set<NodeId> nodes;
  for (const auto& each : placement->moving) {
    nodes.insert(each.adding.begin(), each.adding.end());
    if (const auto leader = leader_of(placement->metadata, each); leader != kNoNode)
      nodes.insert(leader);
  }
  const auto before = replica_sizes(**client, placement->metadata, nodes);
  std::this_thread::sleep_for(kSample);
  auto now = replica_sizes(**client, placement->metadata, nodes);
  for (const auto& each : placement->moving) {
    const auto leader = leader_of(placement->metadata, each);
    outcome.items.push_back(
        moving_json(each, progress_of(each, leader, before), progress_of(each, leader, now)));
  }
  outcome.notes = std::move(now.notes);
  return outcome;
}

}  // namespace

Command partition_moves_command() {
  return {
      .path = "partition moves",
      .summary = "Show reassignments in progress and their remaining time",
      .details = "Samples the replica sizes twice, a second apart, to measure the copy rate.",
      .shape = {.fields = {{"topic", FieldType::kString, "topic"},
                           {"partition", FieldType::kInteger, "partition"},
                           {"replicas", FieldType::kIntegers, "nodes that hold it, old and new"},
                           {"adding", FieldType::kIntegers, "replicas being added"},
                           {"removing", FieldType::kIntegers, "replicas being removed"},
                           {"bytes_copied", FieldType::kInteger,
                            "bytes that the new replicas have"},
                           {"bytes_total", FieldType::kInteger,
                            "bytes that the new replicas need in total"},
                           {"seconds_left", FieldType::kInteger,
                            "at the current copy rate; null while nothing is copied", true},
                           {"throttle", FieldType::kString,
                            "the option or setting that limits the copy, with its bytes per second",
                            true}},
                .columns = {{"TOPIC", "topic"},
                            {"PARTITION", "partition"},
                            {"REPLICAS", "replicas"},
                            {"ADDING", "adding"},
                            {"REMOVING", "removing"},
                            {"COPIED", "bytes_copied"},
                            {"TOTAL", "bytes_total"},
                            {"SECONDS_LEFT", "seconds_left"},
                            {"THROTTLE", "throttle"}},
                .name = "partition"},
      .examples = {{"millrace partition moves", "the reassignments in progress"}},
      .answer = list_moves,
  };
}

}  // namespace millrace::cli
