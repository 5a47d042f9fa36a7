#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/commands/transaction_view.h"

namespace millrace::cli {
namespace {

Answer<Outcome> show_transaction(Context& context) {
  CLI_LET(client, context.client());
  CLI_LET(view, describe_transaction(*client, context.invocation().arguments().front()));
  const auto& state = view.state;
  std::vector<std::string> names;
  Json partitions = Json::array();
  for (const auto& topic : state.topics) {
    for (const PartitionIndex index : topic.partitions) {
      partitions.push_back({{"topic", topic.topic}, {"partition", index.value()}});
      names.push_back(fmt::format("{}-{}", topic.topic, index.value()));
    }
  }
  const bool has_begun = state.transaction_start_time_ms >= TimestampMs(0);
  Outcome outcome;
  outcome.items.push_back(
      {{"name", state.transactional_id},
       {"state", state.transaction_state},
       {"producer_id", state.producer_id.value()},
       {"producer_epoch", state.producer_epoch.value()},
       {"coordinator_id", view.coordinator.value()},
       {"timeout_ms", state.transaction_timeout_ms},
       {"start_time_ms", has_begun ? Json(state.transaction_start_time_ms.value()) : Json()},
       {"partitions", std::move(partitions)}});
  if (!names.empty())
    outcome.notes.push_back(fmt::format("partitions: {}", fmt::join(names, ", ")));
  return outcome;
}

}  // namespace

Command transaction_describe_command() {
  return {
      .path = "transaction describe",
      .summary = "Show the state and the partitions of a transaction",
      .details = "Partitions are shown until the transaction has ended in all of them.",
      .argument = {.name = "ID", .text = "the transactional id", .min = 1, .max = 1},
      .shape = {.fields = {{"name", FieldType::kString, "the transactional id"},
                           {"state", FieldType::kString, "as in transaction list"},
                           {"producer_id", FieldType::kInteger, "id of its producer"},
                           {"producer_epoch", FieldType::kInteger,
                            "producers with an older one are fenced"},
                           {"coordinator_id", FieldType::kInteger, "node that coordinates it"},
                           {"timeout_ms", FieldType::kInteger,
                            "the transaction is aborted after this time"},
                           {"start_time_ms", FieldType::kInteger,
                            "of its last transaction, since 1970", true},
                           {"partitions",
                            FieldType::kObjects,
                            "partitions added to the transaction",
                            false,
                            {{"topic", FieldType::kString, "topic"},
                             {"partition", FieldType::kInteger, "partition"}}}},
                .columns = {{"TRANSACTIONAL_ID", "name"},
                            {"STATE", "state"},
                            {"PRODUCER", "producer_id"},
                            {"EPOCH", "producer_epoch"},
                            {"TIMEOUT_MS", "timeout_ms"},

                            {"COORDINATOR", "coordinator_id", true},
                            {"START_TIME_MS", "start_time_ms", true}},
                .name = "name"},
      .examples = {{"millrace transaction describe billing-1", "which partitions does it block?"}},
      .answer = or_failed<show_transaction>,
  };
}

}  // namespace millrace::cli
