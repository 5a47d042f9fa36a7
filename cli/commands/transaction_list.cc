#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/commands/transaction_view.h"

namespace millrace::cli {
namespace {

Answer<Outcome> list_transactions(Context& context) {
  CLI_LET(nodes, chosen_nodes(context));
  kafka::ListTransactionsRequest request;
  if (context.invocation().has("--open"))
    request.state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort"};
  Outcome outcome;
  outcome.notes = nodes.notes;
  for (const NodeId id : nodes.ids) {
    CLI_LET(response, transactions_of(nodes, id, request));
    for (const auto& each : response.transaction_states) {
      outcome.items.push_back({{"name", each.transactional_id},
                               {"state", each.transaction_state},
                               {"producer_id", each.producer_id.value()},
                               {"coordinator_id", id.value()}});
    }
  }
  std::sort(outcome.items.begin(), outcome.items.end(),
            [](const Json& a, const Json& b) { return a["name"] < b["name"]; });
  return outcome;
}

}  // namespace

Command transaction_list_command() {
  return {
      .path = "transaction list",
      .summary = "List transactional ids",
      .details =
          "Asks every node for the ids that it coordinates. With ACLs it shows only those that you "
          "may describe.",
      .options = {{.names = "--open",
                   .text = "only those whose transaction has not ended",
                   .kind = ValueKind::kFlag}},
      .shape =
          {.fields =
               {{"name", FieldType::kString, "the transactional id"},
                {"state", FieldType::kString,
                 "Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort"},
                {"producer_id", FieldType::kInteger, "as partitions know its producer"},
                {"coordinator_id", FieldType::kInteger, "node that coordinates it"}},
           .columns = {{"TRANSACTIONAL_ID", "name"},
                       {"STATE", "state"},
                       {"PRODUCER", "producer_id"},
                       {"COORDINATOR", "coordinator_id"}},
           .name = "name"},
      .examples = {{"millrace transaction list --open",
                    "who holds up consumers with read_committed?"}},
      .answer = or_failed<list_transactions>,
  };
}

}  // namespace millrace::cli
