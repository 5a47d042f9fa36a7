#include "controller/ops/moves.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "controller/election/election.h"
#include "controller/metadata/broker_flags.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/leadership.h"
#include "controller/metadata/reassignment.h"
#include "controller/metadata/replication.h"
#include "controller/ops/fencing.h"
#include "controller/ops/refusal.h"
#include "controller/placement/placement.h"
#include "controller/planted.h"

namespace millrace::controller {
namespace {

/// Returns the log directory of the replica on `id`: from the partition, else from the broker's
/// registration.
DirectoryId directory_of(const MetadataImage& image, const Partition& partition, NodeId id) {
  for (std::size_t i = 0; i < std::min(partition.replicas.size(), partition.directories.size());
       ++i) {
    if (partition.replicas[i] == id) return partition.directories[i];
  }
  const auto* broker = image.broker(id);
  return broker == nullptr ? DirectoryId() : broker->directory;
}

Partition with_assignment(const MetadataImage& image, const Partition& partition,
                          const std::vector<NodeId>& replicas) {
  std::vector<DirectoryId> directories;
  directories.reserve(replicas.size());
  for (const NodeId id : replicas) directories.push_back(directory_of(image, partition, id));
  return with_replicas(partition, replicas, directories);
}

/// Returns `after`, from which replicas were removed, with a leader from its own ISR and new
/// epochs; nothing if no replica can lead. The leader epoch rises even if the leader stays: a
/// removed replica may be added again, empty, before the leader learns of either change, and the
/// leader must not mistake it for the old one.
std::optional<Partition> with_elected_leader(const MetadataImage& image, const Partition& before,
                                             Partition after) {
  const auto alive = alive_in(image);
  const auto is_alive = [&](NodeId id) { return alive.contains(id); };
  const bool stays = (contains(after.isr, before.leader) || planted(Bug::kMovedLeaderKept)) &&
                     is_alive(before.leader);
  const NodeId leader =
      stays ? before.leader
            : preferred_leader(after, is_alive, LeaderChoice(demoted_brokers(image)));
  if (leader == kNoNode) return std::nullopt;
  const auto isr = after.isr;
  lead(after, {{}, leader, isr});
  const bool leaves = after.replicas.size() < before.replicas.size();
  if (stays && leaves && !planted(Bug::kEpochKeptOnRemoval))
    after.leader_epoch = LeaderEpoch(after.leader_epoch.value() + 1);
  return after;
}

std::uint16_t mask_of_replicas_not_in(const std::vector<NodeId>& replicas,
                                      const std::vector<NodeId>& of) {
  std::uint16_t places = 0;
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    if (!contains(of, replicas[i])) places |= static_cast<std::uint16_t>(1U << i);
  }
  return places;
}

Result<std::optional<Partition>> cancel_reassignment(const Context& context, const Topic& topic,
                                                     const Partition& state) {
  if (!is_reassigning(state)) {
    return fail(ErrorCode::kNoReassignmentInProgress,
                "the partition has no reassignment in progress");
  }
  Partition back = with_assignment(context.image, state, original_replicas(state));
  back.min_isr = min_isr_of(context.settings, topic.configs, back.replicas.size());
  const auto needed = static_cast<std::size_t>(back.min_isr);
  if (back.isr.size() < needed && state.isr.size() >= needed) {
    return fail(
        ErrorCode::kReplicaNotAvailable,
        fmt::format("only {} of the original replicas are in sync, and {} are needed: cancelling "
                    "would remove the other in-sync replicas; the reassignment continues",
                    back.isr.size(), needed));
  }
  auto after = with_elected_leader(context.image, state, std::move(back));
  if (!after) {
    return fail(ErrorCode::kReplicaNotAvailable,
                "none of the original replicas is in sync and alive; the reassignment continues");
  }
  return after;
}

/// Returns the state that starts, completes or cancels the reassignment; nothing if nothing
/// changes.
Result<std::optional<Partition>> plan_reassignment(const Context& context, const Topic& topic,
                                                   const Partition& state,
                                                   const MovePartition& move,
                                                   bool may_change_factor) {
  if (!move.replicas) return cancel_reassignment(context, topic, state);
  RETURN_IF_ERROR(check_assignment(context.image, *move.replicas, state.replicas));
  if (!may_change_factor && move.replicas->size() != target_replicas(state).size()) {
    return fail(ErrorCode::kInvalidReplicationFactor,
                fmt::format("the reassignment has {} replicas instead of {}, and may not change "
                            "the replication factor",
                            move.replicas->size(), target_replicas(state).size()));
  }
  // The target is unchanged. A reassignment to it may have been waiting for a leader to complete.
  if (*move.replicas == target_replicas(state))
    return try_complete_reassignment(context, topic, state);
  ASSIGN_OR_RETURN(Partition after, begin_reassignment(context, topic, state, *move.replicas));
  return std::optional(std::move(after));
}

/// `after` is the result of plan_reassignment(), which is empty if the target has not changed.
void set_throttle(const Partition& before, std::optional<Partition>& after, std::int64_t throttle) {
  if (!after) {
    if (!is_reassigning(before) || before.throttle == throttle) return;
    after = before;
    after->partition_epoch = PartitionEpoch(before.partition_epoch.value() + 1);
  }
  if (is_reassigning(*after)) after->throttle = throttle;
}

}  // namespace

Result<Partition> begin_reassignment(const Context& context, const Topic& topic,
                                     const Partition& state, const std::vector<NodeId>& target) {
  const auto origin = original_replicas(state);
  std::vector<NodeId> all = target;
  for (const NodeId id : state.replicas) {
    if (!contains(all, id)) all.push_back(id);
  }
  if (all.size() > kReassignmentReplicasMax) {
    return fail(ErrorCode::kInvalidReplicaAssignment,
                fmt::format("old and new replicas together are {}, more than {}", all.size(),
                            kReassignmentReplicasMax));
  }
  Partition after = with_assignment(context.image, state, all);
  after.adding = mask_of_replicas_not_in(all, origin);
  after.removing = mask_of_replicas_not_in(all, target);
  if (is_reassigning(after)) after.throttle = state.throttle;
  const auto isr = after.isr;
  lead(after, {{}, state.leader, isr});
  auto done = try_complete_reassignment(context, topic, after);
  if (!done) return after;
  // Both steps are one record, so the partition epoch rises only once.
  done->partition_epoch = after.partition_epoch;
  return std::move(*done);
}

std::optional<Partition> try_complete_reassignment(const Context& context, const Topic& topic,
                                                   const Partition& partition) {
  if (!is_reassigning(partition)) return std::nullopt;
  const auto target = target_replicas(partition);
  const bool is_whole = std::all_of(target.begin(), target.end(),
                                    [&](NodeId id) { return contains(partition.isr, id); });
  if (!is_whole && !planted(Bug::kMovedTooEarly)) return std::nullopt;
  Partition after = with_assignment(context.image, partition, target);
  after.min_isr = min_isr_of(context.settings, topic.configs, target.size());
  return with_elected_leader(context.image, partition, std::move(after));
}

MetadataTransaction complete_reassignments(const Context& context) {
  MetadataTransaction records;
  for (const auto* topic : context.image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const TopicPartitionId id{topic->id, PartitionIndex(static_cast<std::int32_t>(i))};
      if (auto done = try_complete_reassignment(context, *topic, topic->partitions[i]))
        records.push_back(PartitionRecord{id, std::move(*done)});
    }
  }
  return records;
}

Plan plan(const Context& context, const MovePartitions& command) {
  if (context.image.version_level() < kReplicationVersion) {
    return refuse(ErrorCode::kUnsupportedVersion,
                  fmt::format("reassignments need {} {}, the cluster is at {}", kVersionFeature,
                              kReplicationVersion, context.image.version_level()));
  }
  Plan plan;
  std::set<std::pair<std::string, PartitionIndex>> named;
  for (const auto& move : command.partitions) {
    ItemResult item;
    item.name = move.topic;
    const auto* topic = context.image.topic(move.topic);
    const auto* state =
        topic == nullptr ? nullptr : context.image.partition({topic->id, move.partition});
    if (state == nullptr) {
      item.error = Error{ErrorCode::kUnknownTopicOrPartition,
                         fmt::format("there is no partition {} of topic '{}'",
                                     move.partition.value(), move.topic)};
    } else if (!named.emplace(move.topic, move.partition).second) {
      item.error = Error{ErrorCode::kInvalidRequest, "the partition is named twice"};
    } else {
      auto after = plan_reassignment(context, *topic, *state, move, command.may_change_factor);
      if (!after) item.error = after.error();
      if (after && command.throttle) set_throttle(*state, *after, *command.throttle);
      if (after && *after)
        plan.records.push_back(PartitionRecord{{topic->id, move.partition}, std::move(**after)});
    }
    plan.result.items.push_back(std::move(item));
  }
  return plan;
}

}  // namespace millrace::controller
