#include <fmt/format.h>

#include <algorithm>
#include <ostream>
#include <thread>

#include "base/duration_text.h"
#include "cli/client/explain.h"
#include "cli/commands/cluster_snapshot.h"
#include "cli/commands/commands.h"
#include "cli/commands/maintenance_turn.h"
#include "cli/context.h"
#include "cli/placement/cluster_placement.h"
#include "cli/text/duration.h"
#include "cli/text/node_ids.h"
#include "health/causes.h"
#include "health/maintenance_reasons.h"
#include "proto/kafka/codec/maintenance_action.h"

namespace millrace::cli {
namespace {

using kafka::MaintenanceAction;

constexpr std::chrono::seconds kTurnPollInterval{1};
/// The code of a refusal that waiting may end.
constexpr const char* kNotNow = "NOT_NOW";

Problem not_now(MaintenanceAction action, NodeId node, const std::string& why) {
  if (action == MaintenanceAction::kEnd)
    return {ExitCode::kFailed, kNotNow, to_string(node),
            fmt::format("node {} keeps the turn: {}", node.value(), why),
            "--wait waits until it is in sync, and --force ends the turn anyway"};
  return {ExitCode::kFailed, kNotNow, to_string(node),
          fmt::format("node {} does not get the turn: {}", node.value(), why),
          why.find("the turn") != std::string::npos
              ? "--wait waits for the holder; millrace maintenance end --force ends a stuck turn"
              : "--wait waits for it; --accept-downtime accepts topics with too few replicas, and "
                "--force an unhealthy cluster"};
}

Answer<void> send_turn_request(Client& client, kafka::ManageMaintenanceRequest request) {
  const auto action = static_cast<MaintenanceAction>(request.action);
  CLI_LET(node, client.any_node());
  if (!node->has(kafka::ApiKey::kManageMaintenance))
    return problem({ExitCode::kFailed, "UNSUPPORTED_VERSION", node->endpoint().text(),
                    node->endpoint().text() + " knows no turns for maintenance",
                    "they need Millrace 0.5.0 and millrace.version 6; until then, use millrace "
                    "node can-stop and millrace cluster health"});
  request.timeout_ms = client.node_timeout_ms();
  CLI_LET(response,
          node->ask<kafka::ManageMaintenanceResponse>([&](std::int16_t) { return request; }, true));
  if (response.error_code == kafka::KafkaError::kNone) return {};
  const std::string why = response.error_message.value_or("");
  if (response.error_code == kafka::KafkaError::kPolicyViolation)
    return problem(not_now(action, request.node_id, why));
  return problem(refused_by_node(response.error_code, why, to_string(request.node_id),
                                 "cannot change the turn for maintenance"));
}

Answer<health::ClusterSnapshot> read_cluster_with(Client& client, NodeId node) {
  std::vector<std::string> notes;
  CLI_LET(cluster, read_cluster_snapshot(client, notes));
  if (std::ranges::count(cluster.brokers, node, &health::BrokerState::id) == 0)
    return problem(no_such_node(node));
  return std::move(cluster);
}

Answer<std::string> try_to_begin(Client& client, const Invocation& invocation, NodeId node) {
  CLI_LET(turn, describe_turn(client));
  const bool is_forced = invocation.has("--force") || (turn && turn->is_forced);
  const bool accepts_downtime = invocation.has("--accept-downtime");
  CLI_LET(cluster, read_cluster_with(client, node));
  const health::HealthReasons reasons = health::merge_by_cause(
      is_forced ? health::maintenance_turn(cluster, node)
                : health::reasons_against_maintenance(node, cluster, accepts_downtime));
  if (!reasons.empty())
    return problem(not_now(MaintenanceAction::kBegin, node, reasons.front().message));
  if (invocation.has("--dry-run")) return "would begin";
  CLI_TRY(send_turn_request(client, {.action = static_cast<std::int8_t>(MaintenanceAction::kBegin),
                                     .node_id = node,
                                     .reason = invocation.text_or("--reason", ""),
                                     .is_forced = invocation.has("--force"),
                                     .accepts_downtime = accepts_downtime}));
  return "begun";
}

Answer<std::string> try_to_end(Client& client, const Invocation& invocation, NodeId node) {
  const bool is_forced = invocation.has("--force");
  const bool is_dry_run = invocation.has("--dry-run");
  CLI_LET(turn, describe_turn(client));
  const bool is_holder = turn && turn->node_id == node;
  // The controller learns of a killed or frozen holder only when its session expires. And a
  // mistyped id must not look like the end of the turn.
  if (is_dry_run || (turn && !(is_holder && is_forced))) {
    CLI_LET(cluster, read_cluster_with(client, node));
    const health::HealthReasons reasons = health::reasons_to_keep_turn(node, cluster);
    if ((is_dry_run || is_holder) && !is_forced && !reasons.empty())
      return problem(not_now(MaintenanceAction::kEnd, node, reasons.front().message));
  }
  if (is_dry_run) return "would end";
  // The controller decides even if this node shows no turn, because its metadata may be behind.
  CLI_TRY(send_turn_request(client, {.action = static_cast<std::int8_t>(MaintenanceAction::kEnd),
                                     .node_id = node,
                                     .grant = turn ? turn->grant : kNoOffset,
                                     .is_forced = is_forced}));
  return is_holder ? "ended" : "held no turn";
}

bool may_succeed_later(const Problem& error) {
  return error.code == kNotNow || error.code == "CONNECTION_LOST" ||
         error.code == "NOT_CONTROLLER" || error.exit == ExitCode::kUnreachable ||
         error.exit == ExitCode::kTimedOut;
}

/// Each attempt connects again, because the node that has responded may be the one that restarts.
template <auto kAttempt>
Answer<Outcome> change_turn(Context& context) {
  const Invocation& invocation = context.invocation();
  CLI_LET(node, parse_node_id("ID", invocation.arguments().front()));
  auto deadline = std::chrono::steady_clock::now();
  if (const auto wait = invocation.text("--wait")) {
    CLI_LET(duration, parse_duration(*wait, "--wait"));
    deadline += duration;
  }
  for (std::string shown;; std::this_thread::sleep_for(kTurnPollInterval)) {
    Context once(invocation, context.io(), context.environment());
    CLI_LET(client, once.client());
    const Answer<std::string> result = kAttempt(*client, invocation, node);
    if (result) return Outcome{.items = {{{"node_id", node.value()}, {"result", *result}}}};
    if (!may_succeed_later(result.error()) || !invocation.has("--wait"))
      return problem(result.error());
    if (std::chrono::steady_clock::now() >= deadline) {
      Problem expired = result.error();
      if (expired.code == kNotNow) expired.exit = ExitCode::kTimedOut;
      return problem(std::move(expired));
    }
    if (context.io().interactive && result.error().message != shown)
      context.io().err << "waiting: " << result.error().message << '\n' << std::flush;
    shown = result.error().message;
  }
}

Answer<Outcome> show_turn(Context& context) {
  CLI_LET(client, context.client());
  CLI_LET(turn, describe_turn(*client));
  if (!turn) return Outcome{.notes = {"no node holds the turn"}};
  return Outcome{.items = {{{"node_id", turn->node_id.value()},
                            {"held", age_text(std::chrono::milliseconds(turn->held_ms))},
                            {"held_ms", turn->held_ms},
                            {"forced", turn->is_forced},
                            {"reason", turn->reason}}}};
}

Shape turn_change_shape(const char* results) {
  return {.fields = {{"node_id", FieldType::kInteger, "id of the node"},
                     {"result", FieldType::kString, results}},
          .columns = {{"NODE", "node_id"}, {"RESULT", "result"}},
          .name = "node_id"};
}

Option turn_flag(const char* name, const char* text) {
  return {.names = name, .text = text, .kind = ValueKind::kFlag};
}

Option turn_wait_option() {
  return {.names = "--wait",
          .value = "DURATION",
          .text = "keep trying for this long",
          .kind = ValueKind::kDuration};
}

}  // namespace

Command maintenance_begin_command() {
  return {
      .path = "maintenance begin",
      .summary = "Take the cluster's one turn to stop a node",
      .details =
          "The node gets the turn if no other one holds it, the other nodes are healthy and in "
          "sync, and every partition would accept writes without it. The holder may repeat the "
          "command, which replaces the reason. It stops nothing itself, and needs millrace.version "
          "6.",
      .argument = {.name = "ID", .text = "the node to stop", .min = 1, .max = 1},
      .options = {turn_wait_option(),
                  {.names = "--reason", .value = "TEXT", .text = "cluster health shows it"},
                  turn_flag("--accept-downtime",
                            "also if a topic, or the quorum, has too few replicas to spare a node"),
                  turn_flag("--force", "also if the cluster is not healthy"),
                  turn_flag("--dry-run", "only check; also works below millrace.version 6")},
      .shape = turn_change_shape("begun, or would begin"),
      .examples = {{"millrace maintenance begin 2 --wait 1h && systemctl restart millrace",
                    "on node 2, while other nodes do the same"}},
      .answer = or_failed<change_turn<try_to_begin>>,
  };
}

Command maintenance_end_command() {
  return {
      .path = "maintenance end",
      .summary = "Return the turn when the node is in sync again",
      .details = "It succeeds if the node holds no turn, so it can be repeated.",
      .argument = {.name = "ID", .text = "the node that holds the turn", .min = 1, .max = 1},
      .options = {turn_wait_option(),
                  turn_flag("--force", "also if the node is down or not in sync"),
                  turn_flag("--dry-run", "only check whether the node is in sync")},
      .shape = turn_change_shape("ended, would end, or held no turn"),
      .examples = {{"millrace maintenance end 2 --wait 1h", "after the restart"},
                   {"millrace maintenance end 2 --force", "end a turn that is stuck"}},
      .answer = or_failed<change_turn<try_to_end>>,
  };
}

Command maintenance_status_command() {
  return {
      .path = "maintenance status",
      .summary = "Show which node holds the turn",
      .details = "It prints no row if none does.",
      .shape = {.fields = {{"node_id", FieldType::kInteger, "the holder"},
                           {"held", FieldType::kString, "held_ms with a unit"},
                           {"held_ms", FieldType::kInteger, "since it first got the turn"},
                           {"forced", FieldType::kBoolean, "whether it was taken with --force"},
                           {"reason", FieldType::kString, "as it was given"}},
                .columns = {{"NODE", "node_id"},
                            {"HELD", "held"},
                            {"FORCED", "forced"},
                            {"REASON", "reason"}},
                .name = "node_id"},
      .examples = {{"millrace maintenance status", "who, since when, and why"}},
      .answer = or_failed<show_turn>,
  };
}

}  // namespace millrace::cli
