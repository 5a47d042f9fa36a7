#include <fmt/format.h>

#include "controller/election/election.h"
#include "controller/metadata/broker_flags.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/leadership.h"
#include "controller/metadata/reassignment.h"
#include "controller/ops/fencing.h"
#include "controller/ops/refusal.h"

namespace millrace::controller {
namespace {

Result<Partition> elect_preferred(const MetadataImage& image, const Partition& state,
                                  const IsAlive& is_alive) {
  const auto first = state.replicas.front();
  if (state.leader == first)
    return fail(ErrorCode::kElectionNotNeeded, "the preferred replica leads already");
  if (is_demoted(image, first)) {
    return fail(ErrorCode::kPreferredLeaderNotAvailable,
                fmt::format("the preferred replica, broker {0}, is demoted; millrace node promote "
                            "{0} reverses that",
                            first.value()));
  }
  const auto now = preferred_leadership(state, is_alive);
  if (!now) {
    return fail(ErrorCode::kPreferredLeaderNotAvailable,
                fmt::format("the preferred replica, broker {}, is not in sync or not alive",
                            first.value()));
  }
  Partition after = state;
  lead(after, *now);
  return after;
}

/// Records that only dead replicas have are lost. The ISR and the ELR are cleared: their former
/// members are no longer eligible, and become followers when they return.
Result<Partition> elect_unclean(const Context& context, const Partition& state,
                                const IsAlive& is_alive) {
  if (state.leader != kNoNode)
    return fail(ErrorCode::kElectionNotNeeded, "the partition has a leader");
  for (const NodeId id : state.replicas) {
    const bool has_all = contains(state.isr, id) || contains(state.elr, id);
    if (!has_all || !context.liveness.is_running(id, context.now)) continue;
    return fail(ErrorCode::kEligibleLeadersNotAvailable,
                fmt::format("broker {} has all committed records and is recovering: wait for it",
                            id.value()));
  }
  // Prefer the original replicas: those that a reassignment adds have the fewest records.
  std::vector<NodeId> candidates = original_replicas(state);
  candidates.insert(candidates.end(), state.replicas.begin(), state.replicas.end());
  for (const NodeId id : candidates) {
    if (!is_alive(id)) continue;
    Partition after = state;
    after.isr.clear();
    after.elr.clear();
    lead(after, {{}, id, {id}});
    return after;
  }
  return fail(ErrorCode::kEligibleLeadersNotAvailable, "no replica of the partition is alive");
}

}  // namespace

Plan plan(const Context& context, const ElectLeaders& command) {
  if (context.image.version_level() < kReplicationVersion) {
    return refuse(ErrorCode::kUnsupportedVersion,
                  fmt::format("leader elections need {} {}, the cluster is at {}", kVersionFeature,
                              kReplicationVersion, context.image.version_level()));
  }
  const auto alive = alive_in(context.image);
  const auto is_alive = [&](NodeId id) { return alive.contains(id); };
  Plan plan;
  std::set<TopicPartitionId> named;
  for (const auto& each : command.partitions) {
    ItemResult item;
    item.name = each.topic;
    const auto* topic = context.image.topic(each.topic);
    const auto* state =
        topic == nullptr ? nullptr : context.image.partition({topic->id, each.partition});
    if (state == nullptr) {
      item.error = Error{ErrorCode::kUnknownTopicOrPartition,
                         fmt::format("there is no partition {} of topic '{}'",
                                     each.partition.value(), each.topic)};
    } else if (!named.insert({topic->id, each.partition}).second) {
      item.error = Error{ErrorCode::kInvalidRequest, "the partition is named twice"};
    } else {
      auto after = command.is_unclean ? elect_unclean(context, *state, is_alive)
                                      : elect_preferred(context.image, *state, is_alive);
      if (after) {
        plan.records.push_back(PartitionRecord{{topic->id, each.partition}, std::move(*after)});
      } else {
        item.error = after.error();
      }
    }
    plan.result.items.push_back(std::move(item));
  }
  return plan;
}

}  // namespace millrace::controller
