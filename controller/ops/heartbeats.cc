#include <fmt/format.h>

#include "controller/metadata/broker_flags.h"
#include "controller/metadata/codec.h"
#include "controller/ops/fencing.h"
#include "controller/ops/internal_topics.h"
#include "controller/ops/min_isr.h"
#include "controller/ops/moves.h"
#include "controller/ops/ops.h"
#include "controller/ops/refusal.h"

namespace millrace::controller {

std::set<NodeId> serving_in(const Context& context) {
  auto serving = alive_in(context.image);
  std::erase_if(serving, [&](NodeId id) { return !context.liveness.is_running(id, context.now); });
  return serving;
}

Plan plan(const Context& context, const BrokerHeartbeat& command) {
  const auto* broker = context.image.broker(command.id);
  if (broker == nullptr || broker->epoch != command.epoch) return not_this_incarnation(command.id);
  context.liveness.hear(command.id, context.now, command.wants_shutdown);
  context.liveness.note_sync_time(command.id, command.sync_time, command.is_disk_slow);
  context.liveness.note_unreachable(command.id, command.unreachable);
  Plan plan;
  plan.result.peer_sync_time = context.liveness.peer_sync_time(command.id, context.now);
  if (command.wants_shutdown && !broker->fenced) {
    plan.records = hand_over(context.image, command.id);
  } else if (command.is_disk_slow) {
    plan.records = demote(context.image, command.id, serving_in(context), context.unreadable,
                          command.is_disk_hung());
  } else if (!command.unreachable.empty()) {
    plan.records = replace_cut_off_leader(context.image, command, context.liveness, context.now);
  }
  const bool fences =
      !plan.records.empty() && std::holds_alternative<BrokerFenceRecord>(plan.records.back());
  plan.result.is_fenced = broker->fenced || fences;
  plan.result.may_shut_down = command.wants_shutdown && plan.result.is_fenced;
  if (plan.result.may_shut_down) context.liveness.end(command.id);
  return plan;
}

Plan plan(const Context& context, const ReportBrokerDeath& command) {
  const auto* broker = context.image.broker(command.id);
  if (broker == nullptr) return no_such_broker(command.id);
  Plan plan;
  plan.result.is_fenced = broker->fenced;
  if (broker->incarnation != command.incarnation ||
      !context.settings.get_bool("millrace.fast.fence.enable")) {
    return plan;
  }
  const bool acts =
      !broker->fenced && context.liveness.take_fast_fence(command.id, broker->rack, context.now);
  if (acts) plan.records = fence(context.image, {command.id});
  plan.result.is_fenced = broker->fenced || acts;
  if (plan.result.is_fenced) {
    context.liveness.end(command.id);
  } else {
    context.liveness.shorten_session(command.id);
  }
  return plan;
}

namespace {

std::size_t count_leaderships(const MetadataTransaction& records) {
  std::size_t count = 0;
  for (const auto& record : records) count += std::get<LeadershipRecord>(record).changes.size();
  return count;
}

/// What can wait: the ends of moves that nobody noticed, min.insync.replicas as the settings of
/// this node say, replicas of internal topics for brokers that joined, and leaderships that go
/// back, to brokers that have served for long enough, do not leave and have no slow disk. One of
/// them at a time.
MetadataTransaction tidy_up(const Context& context) {
  auto steady = context.serving.take_steady(context.now);
  if (!steady) return {};
  std::erase_if(steady->brokers, [&](NodeId id) {
    return context.liveness.is_leaving(id) || context.liveness.is_disk_slow(id);
  });
  if (auto finished = complete_reassignments(context); !finished.empty()) return finished;
  if (auto followed = update_min_isr(context.settings, context.image); !followed.empty())
    return followed;
  if (steady->has_new) {
    if (auto raised = expand_internal_topics(context, steady->brokers); !raised.empty())
      return raised;
  }
  context.unreadable.forget_outside_isr(context.image);
  if (!context.settings.get_bool("auto.leader.rebalance.enable")) return {};
  std::erase_if(steady->brokers, [&](NodeId id) { return is_demoted(context.image, id); });
  auto elections = elect_preferred_leaders(context.image, steady->brokers, context.unreadable);
  if (count_leaderships(elections) == kPreferredElectionsMax)
    context.serving.repeat_soon(context.now);
  return elections;
}

}  // namespace

MetadataTransaction plan_tick(const Context& context) {
  context.serving.run(context.image, context.now);
  std::set<NodeId> expired;
  std::optional<NodeId> leaving;
  for (const auto& [id, broker] : context.image.brokers()) {
    if (broker.fenced) continue;
    if (context.liveness.is_expired(id, context.now)) expired.insert(id);
    if (!leaving && context.liveness.is_leaving(id)) leaving = id;
  }
  if (!expired.empty()) return fence(context.image, expired);
  if (leaving) return hand_over(context.image, *leaving);
  // After an upgrade: the entry that raises the version cannot hold a record of the new one.
  if (context.image.version_level() >= kZoneFaultsVersion && context.image.history_id().is_zero())
    return {HistoryRecord{Uuid::random(context.random)}};
  auto successors = serving_in(context);
  std::erase_if(successors, [&](NodeId id) {
    return is_demoted(context.image, id) || context.liveness.is_disk_slow(id);
  });
  auto moved = move_leaders_off_demoted(context.image, successors, context.unreadable);
  if (!moved.empty()) return moved;
  return tidy_up(context);
}

}  // namespace millrace::controller
