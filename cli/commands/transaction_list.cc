#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/commands/transaction_view.h"

namespace millrace::cli {
namespace {

/// A node that has failed is listed as a broker until it is fenced, which takes less than this.
constexpr std::chrono::seconds kFencingTime{10};

/// An unreachable node adds an error to the outcome; the ids of the other nodes are still listed.
Answer<Outcome> list_once(Context& context) {
  CLI_LET(nodes, chosen_nodes(context));
  kafka::ListTransactionsRequest request;
  if (context.invocation().has("--open"))
    request.state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort"};
  Outcome outcome;
  outcome.notes = nodes.notes;
  for (const NodeId id : nodes.ids) {
    auto response = transactions_of(nodes, id, request);
    if (!response) {
      outcome.errors.push_back(std::move(response).error());
      continue;
    }
    for (const auto& each : response->transaction_states) {
      outcome.items.push_back(
          {{"name", each.transactional_id},
           {"state", each.transaction_state},
           {"producer_id", each.producer_id.value()},
           {"coordinator_id", id.value()},
           {"open_seconds", each.open_ms < 0 ? Json() : Json(each.open_ms / 1000)}});
    }
  }
  std::sort(outcome.items.begin(), outcome.items.end(),
            [](const Json& a, const Json& b) { return a["name"] < b["name"]; });
  return outcome;
}

Answer<Outcome> list_transactions(Context& context) {
  CLI_LET(client, context.client());
  const auto deadline = std::chrono::steady_clock::now() +
                        std::min<std::chrono::milliseconds>(kFencingTime, client->timeout());
  for (;;) {
    CLI_LET(outcome, list_once(context));
    const bool has_lost_node = std::ranges::any_of(
        outcome.errors, [](const Problem& each) { return each.exit == ExitCode::kUnreachable; });
    if (!has_lost_node || std::chrono::steady_clock::now() > deadline) return std::move(outcome);
    std::this_thread::sleep_for(kTransactionRetryBackoff);
  }
}

}  // namespace

Command transaction_list_command() {
  return {
      .path = "transaction list",
      .summary = "List transactional ids",
      .details =
          "Asks every node for the ids that it coordinates. With ACLs it shows only those that you "
          "may describe. If a node cannot be asked, the ids of the others are shown with an error.",
      .options = {{.names = "--open",
                   .text = "only those whose transaction has not ended",
                   .kind = ValueKind::kFlag}},
      .shape =
          {.fields =
               {{"name", FieldType::kString, "the transactional id"},
                {"state", FieldType::kString,
                 "Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort"},
                {"producer_id", FieldType::kInteger, "id of its producer"},
                {"coordinator_id", FieldType::kInteger, "node that coordinates it"},
                {"open_seconds", FieldType::kInteger,
                 "age of the transaction; null if it has ended", true}},
           .columns = {{"TRANSACTIONAL_ID", "name"},
                       {"STATE", "state"},
                       {"PRODUCER", "producer_id"},
                       {"COORDINATOR", "coordinator_id"},
                       {"OPEN_SECONDS", "open_seconds"}},
           .name = "name"},
      .examples = {{"millrace transaction list --open",
                    "which transactions block read_committed consumers?"}},
      .answer = or_failed<list_transactions>,
  };
}

}  // namespace millrace::cli
