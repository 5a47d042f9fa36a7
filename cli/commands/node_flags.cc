#include "cli/commands/node_flags.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "cli/commands/commands.h"
#include "cli/commands/config_requests.h"
#include "cli/commands/node_items.h"
#include "cli/context.h"
#include "cli/placement/cluster_placement.h"
#include "cli/text/node_ids.h"

namespace millrace::cli {
namespace {

constexpr const char* kDemotedName = "millrace.demoted";
constexpr const char* kCordonedName = "cordoned.log.dirs";
/// How long node demote waits for the leaderships to move, and how often it looks.
constexpr std::chrono::seconds kDemotionWait{5};
constexpr std::chrono::milliseconds kDemotionPoll{200};

/// Returns the registered brokers that the arguments or --rack name.
Answer<std::vector<NodeId>> named_brokers(Context& context) {
  const auto rack = context.invocation().text("--rack");
  const auto& arguments = context.invocation().arguments();
  if (rack.has_value() != arguments.empty()) {
    return problem(usage_problem("ID",
                                 rack ? "both node ids and --rack are given" : "no node is given",
                                 "give either node ids or --rack"));
  }
  std::vector<NodeId> ids;
  for (const auto& text : arguments) {
    CLI_LET(id, parse_node_id("ID", text));
    ids.push_back(id);
  }
  CLI_LET(client, context.client());
  CLI_LET(brokers, registered_brokers(*client));
  for (const NodeId id : ids) {
    if (std::ranges::count(brokers.nodes, id, &NodeView::id) == 0) return problem(no_such_node(id));
  }
  for (const NodeView& node : brokers.nodes) {
    if (rack && node.rack == rack) ids.push_back(node.id);
  }
  if (!ids.empty()) return ids;
  return problem({ExitCode::kFailed, "BROKER_ID_NOT_REGISTERED", "--rack",
                  fmt::format("no node is in rack '{}'", rack.value_or("")),
                  "millrace node list shows the racks"});
}

/// Any node takes the change, because the nodes that it concerns may be out of reach.
Answer<void> change_brokers(Client& client, const std::vector<NodeId>& ids,
                            const ConfigChange& change, bool validate_only) {
  CLI_LET(node, client.any_node());
  for (const NodeId id : ids)
    CLI_TRY(change_configs(*node, {kBrokerResource, to_string(id)}, {change}, validate_only));
  return {};
}

bool leads_anything(const NodeView& node) {
  return node.leader_count > 0 || (node.replica && node.replica->role == "leader");
}

/// Waits for up to `wait` until the nodes lead nothing.
Answer<Outcome> describe_changed(Client& client, const std::vector<NodeId>& ids,
                                 std::chrono::seconds wait) {
  const auto deadline = std::chrono::steady_clock::now() + wait;
  for (;; std::this_thread::sleep_for(kDemotionPoll)) {
    Outcome outcome;
    CLI_LET(nodes, all_nodes(client, outcome.notes));
    std::erase_if(nodes,
                  [&](const NodeView& node) { return std::ranges::count(ids, node.id) == 0; });
    if (std::ranges::any_of(nodes, leads_anything) && std::chrono::steady_clock::now() < deadline)
      continue;
    for (const NodeView& node : nodes) {
      outcome.items.push_back(node_json(node));
      if (!node.is_demoted || !leads_anything(node)) continue;
      outcome.notes.push_back(
          fmt::format("node {} still leads where no other node can; those leaderships move once a "
                      "node that is not demoted is in sync",
                      node.id.value()));
    }
    return outcome;
  }
}

Answer<Outcome> change_named_brokers(Context& context, const ConfigChange& change,
                                     std::chrono::seconds wait = {}) {
  CLI_LET(ids, named_brokers(context));
  CLI_LET(client, context.client());
  CLI_TRY(change_brokers(*client, ids, change, false));
  return describe_changed(*client, ids, wait);
}

Answer<Outcome> demote_nodes(Context& context) {
  return change_named_brokers(context, {kDemotedName, "true"}, kDemotionWait);
}

Answer<Outcome> promote_nodes(Context& context) {
  return change_named_brokers(context, {kDemotedName, std::nullopt});
}

Answer<Outcome> uncordon_nodes(Context& context) {
  return change_named_brokers(context, {kCordonedName, std::nullopt});
}

/// Adds the arguments and the output that the three commands share.
Command for_named_brokers(Command command) {
  command.argument = {.name = "ID", .text = "the nodes", .max = -1};
  command.options = {
      {.names = "--rack", .value = "RACK", .text = "all nodes that are in this rack now"}};
  command.shape = node_shape();
  command.shape.columns = {
      {"NODE", "node_id"},          {"RACK", "rack"}, {"DEMOTED", "demoted"},
      {"CORDONED", "cordoned"},     {"ROLE", "role"}, {"LEADERS", "leader_count"},
      {"REPLICAS", "replica_count"}};
  return command;
}

}  // namespace

Answer<void> cordon_nodes(Client& client, const std::vector<NodeId>& nodes, bool validate_only) {
  return change_brokers(client, nodes, {kCordonedName, "*"}, validate_only);
}

Command node_demote_command() {
  return for_named_brokers({
      .path = "node demote",
      .summary = "Move all leadership off nodes, and keep it away",
      .details = "Use it when a zone or a node is unreliable. No data is copied, and the replicas "
                 "stay in sync. A demoted node leads a partition or the quorum only while no other "
                 "node can. That lasts across restarts, until millrace node promote or until the "
                 "node is removed. The command waits up to 5 s for the leaderships to move.",
      .examples = {{"millrace node demote --rack az-2", "a whole zone"},
                   {"millrace node demote 2 5", "two nodes"}},
      .answer = or_failed<demote_nodes>,
  });
}

Command node_promote_command() {
  return for_named_brokers({
      .path = "node promote",
      .summary = "Let demoted nodes lead again",
      .details = "Their preferred partitions return to them within about 15 s. With "
                 "auto.leader.rebalance.enable=false, run millrace partition elect for that.",
      .examples = {{"millrace node promote --rack az-2", "a whole zone"},
                   {"millrace node promote 2 5", "two nodes"}},
      .answer = or_failed<promote_nodes>,
  });
}

Command node_uncordon_command() {
  return for_named_brokers({
      .path = "node uncordon",
      .summary = "Let cordoned nodes get new replicas again",
      .details = "It reverses the --cordon of millrace node drain. No replica moves back until you "
                 "run millrace cluster rebalance.",
      .examples = {{"millrace node uncordon 4", "one node"},
                   {"millrace node uncordon --rack az-2", "a whole zone"}},
      .answer = or_failed<uncordon_nodes>,
  });
}

}  // namespace millrace::cli
