#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/cluster_snapshot.h"
#include "cli/commands/commands.h"
#include "cli/commands/maintenance_turn.h"
#include "cli/commands/node_conditions.h"
#include "cli/context.h"
#include "cli/placement/cluster_placement.h"
#include "cli/text/node_ids.h"
#include "health/maintenance_reasons.h"
#include "health/stop_reasons.h"

namespace millrace::cli {
namespace {

Answer<health::HealthReasons> find_reasons(Client& client, NodeId node) {
  const auto brokers = registered_brokers(client);
  if (!brokers) return problem(brokers.error());
  const auto quorum = describe_quorum(client);
  if (!quorum) return problem(quorum.error());
  const auto is_it = [&](const auto& each) { return each.id == node; };
  const bool is_voter = !quorum->of_node(node).empty();
  if (!is_voter && std::none_of(brokers->nodes.begin(), brokers->nodes.end(), is_it))
    return problem(no_such_node(node));
  CLI_LET(metadata, read_all_metadata(client));
  CLI_LET(configs, read_min_isr_configs(client, metadata.topics));
  auto cluster = snapshot_of(brokers->nodes, *quorum, metadata.topics, configs);
  cluster.maintenance = read_maintenance_state(client);
  auto reasons = health::reasons_not_to_stop(node, cluster);
  for (auto& reason : health::maintenance_turn(cluster, node)) reasons.push_back(std::move(reason));
  add_fenced_brokers(brokers->nodes, *quorum, metadata);
  for (auto& reason : health::certificates_to_renew(node, read_node_conditions(client, metadata)))
    reasons.push_back(std::move(reason));
  return reasons;
}

Outcome can_stop(Context& context) {
  const auto id = parse_node_id("ID", context.invocation().arguments().front());
  if (!id) return Outcome::failed(id.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto reasons = find_reasons(**client, *id);
  if (!reasons) return Outcome::failed(reasons.error());
  Json list = Json::array();
  for (const auto& reason : *reasons)
    list.push_back(
        {{"kind", reason.kind}, {"subject", reason.subject}, {"message", reason.message}});
  Outcome outcome;
  outcome.items.push_back(
      {{"node_id", id->value()}, {"can_stop", reasons->empty()}, {"reasons", std::move(list)}});
  if (reasons->empty()) {
    outcome.notes.push_back(fmt::format("node {} can be stopped", to_string(*id)));
  } else {
    outcome.errors.push_back(
        {ExitCode::kFailed, "CANNOT_STOP", to_string(*id),
         fmt::format("node {} cannot be stopped safely, for {} reason{}", to_string(*id),
                     reasons->size(), reasons->size() == 1 ? "" : "s"),
         reasons->front().kind == "maintenance"
             ? "millrace maintenance begin --wait waits for the turn"
             : "start the nodes that millrace cluster health reports as missing; a topic with one "
               "replica gets more with millrace topic alter --replication-factor, and millrace "
               "node "
               "drain empties the node"});
  }
  return outcome;
}

}  // namespace

Command node_can_stop_command() {
  return {
      .path = "node can-stop",
      .summary = "Check whether a node can be stopped safely",
      .details =
          "Yes when every partition would keep a leader and accept writes, the metadata quorum "
          "would keep a majority, the node could start again with its certificate, and no other "
          "node holds the turn for maintenance. Exits with 0 for yes and with 1 for no.",
      .argument = {.name = "ID", .text = "the node to stop", .min = 1, .max = 1},
      .shape = {.fields = {{"node_id", FieldType::kInteger, "id of the node"},
                           {"can_stop", FieldType::kBoolean, "whether there are no reasons"},
                           {"reasons",
                            FieldType::kObjects,
                            "what would fail",
                            false,
                            {{"kind", FieldType::kString,
                              "no_leader, writes_refused, no_majority, maintenance or certificate"},
                             {"subject", FieldType::kString, "the topic, the quorum or a node"},
                             {"message", FieldType::kString, "what would happen"}}}},
                .columns = {{"KIND", "reasons.kind"},
                            {"SUBJECT", "reasons.subject"},
                            {"MESSAGE", "reasons.message"}},
                .rows = "reasons",
                .name = "reasons.subject"},
      .examples = {{"millrace node can-stop 2 && systemctl restart millrace",
                    "on node 2, in a rolling restart"}},
      .answer = can_stop,
  };
}

}  // namespace millrace::cli
