#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "controller/ops/ops.h"
#include "controller/ops/refusal.h"
#include "controller/planted.h"

namespace millrace::controller {
namespace {

/// A refusal that waiting may end.
template <class... Arguments>
Status not_now(fmt::format_string<Arguments...> text, Arguments&&... arguments) {
  return fail(ErrorCode::kPolicyViolation,
              fmt::format(text, std::forward<Arguments>(arguments)...));
}

template <class Nodes>
bool has_node(const Nodes& nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

bool is_up(const Context& context, NodeId node) {
  const Broker* const broker = context.image.broker(node);
  return broker != nullptr && !broker->fenced && context.liveness.is_running(node, context.now) &&
         !context.liveness.is_leaving(node);
}

/// A node without a vote and without replicas may be down.
Status check_other_nodes(const Context& context, NodeId node) {
  std::set<NodeId> needed(context.voters.begin(), context.voters.end());
  for (const Topic* topic : context.image.topics()) {
    for (const Partition& partition : topic->partitions)
      needed.insert(partition.replicas.begin(), partition.replicas.end());
  }
  for (const NodeId other : needed) {
    if (other != node && !is_up(context, other))
      return not_now("node {} is down, or is stopping", other.value());
  }
  return {};
}

/// The messages name no topic, because the client need not be allowed to describe it.
Status check_partition(const Partition& partition, const AlterMaintenance& command) {
  const NodeId node = command.turn.node;
  for (const NodeId replica : partition.replicas) {
    if (replica != node && !has_node(partition.isr, replica) && !planted(Bug::kTurnIgnoresIsr))
      return not_now("node {} has replicas that are not in sync", replica.value());
  }
  if (!command.accepts_downtime && has_node(partition.isr, node) &&
      std::cmp_less_equal(partition.isr.size(), partition.min_isr))
    return not_now("a partition has too few replicas to accept records without node {}",
                   node.value());
  return {};
}

Status check_stop_is_safe(const Context& context, const AlterMaintenance& command) {
  const NodeId node = command.turn.node;
  RETURN_IF_ERROR(check_other_nodes(context, node));
  // The other replicas may need this node to get in sync, and its maintenance may be the remedy.
  if (context.image.broker(node)->fenced) return {};
  if (!command.accepts_downtime && has_node(context.voters, node) && context.voters.size() < 3)
    return not_now("the quorum has no majority without node {}", node.value());
  for (const Topic* topic : context.image.topics()) {
    for (const Partition& partition : topic->partitions)
      RETURN_IF_ERROR(check_partition(partition, command));
  }
  return {};
}

Status check_is_in_sync(const Context& context, NodeId node) {
  if (!is_up(context, node)) return not_now("node {} is down, or is stopping", node.value());
  for (const Topic* topic : context.image.topics()) {
    for (const Partition& partition : topic->partitions) {
      if (partition.leader != kNoNode && has_node(partition.replicas, node) &&
          !has_node(partition.isr, node))
        return not_now("node {} has replicas that are not in sync", node.value());
    }
  }
  return {};
}

/// The holder gets a new grant, and is checked again: another node may have failed meanwhile.
Result<MetadataTransaction> begin_turn(const Context& context, const AlterMaintenance& command) {
  MaintenanceTurn turn = command.turn;
  if (turn.reason.size() > kMaintenanceReasonBytesMax ||
      std::ranges::any_of(turn.reason, [](unsigned char c) { return absl::ascii_iscntrl(c); }))
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("a reason is one line of up to {} bytes", kMaintenanceReasonBytesMax));
  if (context.image.broker(turn.node) == nullptr)
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("node {} is not registered", turn.node.value()));
  if (const auto& held = context.image.subject<MaintenanceImage>().turn) {
    if (held->node != turn.node && !planted(Bug::kTurnGrantedTwice))
      RETURN_IF_ERROR(not_now("node {} holds the turn", held->node.value()));
    turn.since = held->since;
    turn.is_forced = turn.is_forced || held->is_forced;
  }
  if (!turn.is_forced) RETURN_IF_ERROR(check_stop_is_safe(context, command));
  turn.grant = context.image.end_offset();
  return MetadataTransaction{MaintenanceRecord{std::move(turn)}};
}

Result<MetadataTransaction> end_turn(const Context& context, const MaintenanceTurn& turn) {
  const auto& held = context.image.subject<MaintenanceImage>().turn;
  if (!held || held->node != turn.node) return MetadataTransaction();
  if (held->grant != turn.grant && !planted(Bug::kTurnGrantIgnored))
    RETURN_IF_ERROR(not_now("node {} has just got the turn again", turn.node.value()));
  if (!turn.is_forced) RETURN_IF_ERROR(check_is_in_sync(context, turn.node));
  return MetadataTransaction{MaintenanceRecord()};
}

}  // namespace

Plan plan(const Context& context, const AlterMaintenance& command) {
  if (context.image.version_level() < kMaintenanceVersion)
    return refuse(ErrorCode::kUnsupportedVersion, "turns for maintenance need millrace.version 6");
  auto records = command.action == AlterMaintenance::Action::kBegin
                     ? begin_turn(context, command)
                     : end_turn(context, command.turn);
  if (!records) return refuse(records.error().code, records.error().message);
  return {*std::move(records), {}};
}

}  // namespace millrace::controller
