#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "controller/metadata/codec.h"
#include "controller/metadata/leadership.h"
#include "controller/metadata/reassignment.h"
#include "controller/ops/moves.h"
#include "controller/ops/refusal.h"
#include "controller/planted.h"

namespace millrace::controller {
namespace {

/// Checks that the leader's request is based on the partition's current state. Higher epochs than
/// this controller knows come from a newer controller.
Status check_state(const Partition& state, const IsrChange& change, NodeId leader) {
  if (change.leader_epoch > state.leader_epoch || change.partition_epoch > state.partition_epoch) {
    return fail(ErrorCode::kNotController,
                "the request has newer partition state than this controller; find the active one");
  }
  if (change.leader_epoch < state.leader_epoch || state.leader != leader) {
    return fail(ErrorCode::kFencedLeaderEpoch,
                fmt::format("broker {} does not lead in epoch {}; broker {} does, in epoch {}",
                            leader.value(), change.leader_epoch.value(), state.leader.value(),
                            state.leader_epoch.value()));
  }
  if (change.partition_epoch < state.partition_epoch) {
    return fail(ErrorCode::kInvalidUpdateVersion,
                fmt::format("the partition epoch has changed from {} to {}; refresh the metadata",
                            change.partition_epoch.value(), state.partition_epoch.value()));
  }
  return {};
}

/// Checks that `member` may join the ISR. If the broker has registered again since the leader
/// learned its epoch, it may now have a disk that lacks records.
Status check_added(const Context& context, const Partition& state, const IsrMember& member) {
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorCode::kIneligibleReplica,
                fmt::format("broker {} cannot join the ISR: {}", member.id.value(), why));
  };
  const auto* broker = context.image.broker(member.id);
  if (broker == nullptr || !contains(state.replicas, member.id)) return refuse("it has no replica");
  if (broker->fenced) return refuse("it is fenced");
  if (context.liveness.is_leaving(member.id)) return refuse("it is shutting down");
  if (broker->epoch != member.epoch && !planted(Bug::kStaleBrokerEpochAdded)) {
    return refuse("it has registered again, with a newer broker epoch");
  }
  return {};
}

Status check_members(const Context& context, const Partition& state, const IsrChange& change) {
  for (auto at = change.isr.begin(); at != change.isr.end(); ++at) {
    const auto same = [&](const IsrMember& other) { return other.id == at->id; };
    if (std::any_of(change.isr.begin(), at, same)) {
      return fail(ErrorCode::kInvalidRequest,
                  fmt::format("broker {} is in the ISR twice", at->id.value()));
    }
    // An existing member stays whatever its broker epoch is: a registration that removes it from
    // the ISR also raises the partition epoch.
    if (!contains(state.isr, at->id)) RETURN_IF_ERROR(check_added(context, state, *at));
  }
  const auto is_leader = [&](const IsrMember& member) { return member.id == state.leader; };
  if (std::any_of(change.isr.begin(), change.isr.end(), is_leader)) return {};
  return fail(ErrorCode::kInvalidRequest,
              fmt::format("broker {} leads and must stay in the ISR", state.leader.value()));
}

/// The members in the order of the assignment.
SmallList<NodeId, 4> ordered(const Partition& state, const std::vector<IsrMember>& members) {
  SmallList<NodeId, 4> isr;
  for (const auto id : state.replicas) {
    const auto is_it = [&](const IsrMember& member) { return member.id == id; };
    if (std::any_of(members.begin(), members.end(), is_it)) isr.push_back(id);
  }
  return isr;
}

Result<Leadership> altered(const Context& context, NodeId leader, const IsrChange& change) {
  const auto* state = context.image.partition(change.id);
  if (state == nullptr) {
    return fail(context.image.topic(change.id.topic_id) == nullptr
                    ? ErrorCode::kUnknownTopicId
                    : ErrorCode::kUnknownTopicOrPartition,
                fmt::format("there is no partition {} of topic id {}", change.id.partition.value(),
                            change.id.topic_id.to_string()));
  }
  RETURN_IF_ERROR(check_state(*state, change, leader));
  RETURN_IF_ERROR(check_members(context, *state, change));
  return Leadership{change.id.partition, leader, ordered(*state, change.isr)};
}

/// Returns the partition's new state if this ISR change completes its reassignment.
std::optional<Partition> reassignment_completed_by(const Context& context,
                                                   const TopicPartitionId& id,
                                                   const Leadership& now) {
  Partition state = *context.image.partition(id);
  if (!is_reassigning(state)) return std::nullopt;
  lead(state, now);
  auto done = try_complete_reassignment(context, *context.image.topic(id.topic_id), state);
  // Both steps are one record, so the partition epoch rises only once.
  if (done) done->partition_epoch = state.partition_epoch;
  return done;
}

}  // namespace

Plan plan(const Context& context, const AlterPartitions& command) {
  if (context.image.version_level() < kReplicationVersion) {
    return refuse(ErrorCode::kUnsupportedVersion,
                  fmt::format("ISR changes need {} {}, the cluster is at {}", kVersionFeature,
                              kReplicationVersion, context.image.version_level()));
  }
  const auto* broker = context.image.broker(command.broker);
  if (broker == nullptr || broker->epoch != command.epoch) {
    return refuse(ErrorCode::kStaleBrokerEpoch,
                  fmt::format("broker {} has registered again, with a newer broker epoch",
                              command.broker.value()));
  }
  context.unreadable.forget_outside_isr(
      context.image);  // a replica that joins now has been repaired
  Plan plan;
  std::map<TopicId, LeadershipRecord> records;
  for (const auto& change : command.changes) {
    auto& record = records.try_emplace(change.id.topic_id).first->second;
    const auto is_it = [&](const Leadership& l) { return l.partition == change.id.partition; };
    const bool again = std::any_of(record.changes.begin(), record.changes.end(), is_it);
    auto now =
        again ? Result<Leadership>(fail(ErrorCode::kInvalidRequest, "the partition is named twice"))
              : altered(context, command.broker, change);
    plan.result.isr_outcomes.push_back({now ? std::nullopt : std::optional(now.error())});
    if (!now) continue;
    if (auto done = reassignment_completed_by(context, change.id, *now)) {
      plan.records.push_back(PartitionRecord{change.id, std::move(*done)});
    } else {
      record.changes.push_back(std::move(*now));
    }
  }
  for (auto& [topic, record] : records) {
    record.topic = topic;
    if (!record.changes.empty()) plan.records.push_back(std::move(record));
  }
  return plan;
}

}  // namespace millrace::controller
