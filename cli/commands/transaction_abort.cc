#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/commands/topic_choice.h"
#include "cli/commands/transaction_view.h"
#include "cli/confirmation.h"
#include "proto/kafka/messages/describe_producers.h"
#include "proto/kafka/messages/init_producer_id.h"
#include "proto/kafka/messages/write_txn_markers.h"

namespace millrace::cli {
namespace {

Json abort_item(const std::string& name, ProducerId producer, bool is_aborted) {
  return {{"name", name},
          {"producer_id", producer.value()},
          {"result", is_aborted ? "aborted" : "not open"}};
}

/// Aborts with InitProducerId, as a new instance of the producer would.
Answer<Outcome> abort_by_id(Context& context, Client& client, const std::string& id) {
  CLI_LET(view, describe_transaction(client, id));
  const bool is_open = view.state.transaction_state == "Ongoing";
  if (is_open) {
    CLI_TRY(confirm_abort(context, "the open transaction of " + id));
    kafka::InitProducerIdRequest request;
    request.transactional_id = id;
    // The producer's own timeout may exceed transaction.max.timeout.ms by now. The next producer
    // with this id sets a new timeout.
    request.transaction_timeout_ms = 1;
    CLI_TRY(with_transaction_coordinator(
        client, id, "cannot abort the transaction of " + id,
        [&](NodeSession& coordinator) -> Answer<kafka::KafkaError> {
          CLI_LET(response, coordinator.ask<kafka::InitProducerIdResponse>(
                                [&](std::int16_t) { return request; }, true));
          return response.error_code;
        }));
  }
  Outcome outcome;
  outcome.items.push_back(abort_item(id, view.state.producer_id, is_open));
  return outcome;
}

/// Returns false if the producer has no open transaction in the partition.
Answer<bool> abort_in_partition(NodeSession& leader, const std::string& topic,
                                PartitionIndex partition, ProducerId producer) {
  const std::string name = fmt::format("{}-{}", topic, partition.value());
  const auto refused = [&](kafka::KafkaError error) {
    return problem(refused_by_node(error, "", name, "cannot abort the transaction in " + name));
  };
  kafka::DescribeProducersRequest describe;
  describe.topics = {{topic, {partition}}};
  CLI_LET(described,
          leader.ask<kafka::DescribeProducersResponse>([&](std::int16_t) { return describe; }));
  const auto& known = described.topics.at(0).partitions.at(0);
  if (known.error_code != kafka::KafkaError::kNone) return refused(known.error_code);
  const auto open = std::ranges::find_if(known.active_producers, [&](const auto& each) {
    return each.producer_id == producer && each.current_txn_start_offset != kNoOffset;
  });
  if (open == known.active_producers.end()) return false;
  kafka::WriteTxnMarkersRequest write;
  write.markers = {{producer,
                    ProducerEpoch(static_cast<std::int16_t>(open->producer_epoch)),
                    false,
                    {{topic, {partition}}},
                    LeaderEpoch(std::max(0, open->coordinator_epoch))}};
  CLI_LET(written,
          leader.ask<kafka::WriteTxnMarkersResponse>([&](std::int16_t) { return write; }, true));
  const kafka::KafkaError error = written.markers.at(0).topics.at(0).partitions.at(0).error_code;
  if (error != kafka::KafkaError::kNone) return refused(error);
  return true;
}

/// A transaction that its coordinator can still commit must not lose some of its partitions.
Answer<void> check_unknown_to_coordinators(Context& context, ProducerId producer,
                                           const std::vector<GroupPartition>& partitions) {
  CLI_LET(nodes, chosen_nodes(context));
  kafka::ListTransactionsRequest request;
  request.producer_id_filters = {producer};
  for (const NodeId node : nodes.ids) {
    CLI_LET(listed, transactions_of(nodes, node, request));
    for (const auto& each : listed.transaction_states) {
      CLI_LET(view, describe_transaction(*nodes.client, each.transactional_id));
      const auto is_added = [&](const GroupPartition& partition) {
        return std::ranges::any_of(view.state.topics, [&](const auto& topic) {
          return topic.topic == partition.first &&
                 std::ranges::count(topic.partitions, partition.second) > 0;
        });
      };
      if (std::ranges::none_of(partitions, is_added)) continue;
      return problem(
          {ExitCode::kFailed, "TRANSACTION_IS_ALIVE", each.transactional_id,
           fmt::format("nothing was aborted: producer {} is in the transaction of '{}', whose "
                       "other partitions could still commit",
                       producer.value(), each.transactional_id),
           "abort all of it by that id with millrace transaction abort ID, or add --force"});
    }
  }
  return {};
}

Answer<Outcome> abort_by_producer(Context& context, Client& client, const std::string& topic,
                                  ProducerId producer) {
  CLI_LET(metadata, named_topics(client, {topic}));
  CLI_LET(partitions, named_partitions(context.invocation(), metadata.topics));
  if (!context.invocation().has("--force"))
    CLI_TRY(check_unknown_to_coordinators(context, producer, partitions));
  CLI_TRY(confirm_abort(
      context, fmt::format("the open transaction of producer {} in {}", producer.value(), topic)));
  Outcome outcome;
  for (const auto& each : metadata.topics.front().partitions) {
    const GroupPartition id(topic, each.partition_index);
    if (std::ranges::find(partitions, id) == partitions.end()) continue;
    CLI_LET(leader, client.advertised_node(metadata, each.leader_id));
    CLI_LET(is_aborted, abort_in_partition(*leader, topic, each.partition_index, producer));
    outcome.items.push_back(abort_item(partition_name(id), producer, is_aborted));
  }
  return outcome;
}

Answer<Outcome> abort_transaction(Context& context) {
  const auto& invocation = context.invocation();
  const auto topic = invocation.text("--topic");
  const auto producer = invocation.integer("--producer-id");
  const bool is_by_id = !invocation.arguments().empty();
  if (is_by_id ? topic || producer : !topic || !producer)
    return problem(usage_problem("ID", "name a transactional id, or --topic and --producer-id",
                                 "millrace transaction list --open shows the ids"));
  if (is_by_id && (invocation.has("--partition") || invocation.has("--force")))
    return problem(usage_problem("ID", "--partition and --force go with --topic and --producer-id",
                                 "with an ID the transaction is aborted in all its partitions"));
  CLI_LET(client, context.client());
  if (is_by_id) return abort_by_id(context, *client, invocation.arguments().front());
  return abort_by_producer(context, *client, *topic, ProducerId(*producer));
}

}  // namespace

Command transaction_abort_command() {
  return {
      .path = "transaction abort",
      .summary = "Abort an open transaction",
      .details =
          "With an ID the coordinator aborts it in all its partitions, and its producer is fenced. "
          "--topic and --producer-id write abort markers directly, for a hanging transaction that "
          "the coordinator does not know. That is refused while a transactional id that you may "
          "describe has the partition in its transaction.",
      .argument = {.name = "ID", .text = "the transactional id", .min = 0, .max = 1},
      .options = {{.names = "--topic", .value = "NAME", .text = "topic with a hanging transaction"},
                  {.names = "--producer-id",
                   .value = "NUMBER",
                   .text = "producer of that transaction, as cluster health shows it",
                   .kind = ValueKind::kInteger,
                   .max = INT64_MAX},
                  partitions_option(),
                  {.names = "--force",
                   .text = "skip the check with the coordinators; the transaction's other "
                           "partitions may still commit",
                   .kind = ValueKind::kFlag},
                  yes_option()},
      .shape = {.fields = {{"name", FieldType::kString, "the transactional id, or the partition"},
                           {"producer_id", FieldType::kInteger, "id of its producer"},
                           {"result", FieldType::kString, "aborted or not open"}},
                .columns = {{"NAME", "name"}, {"PRODUCER", "producer_id"}, {"RESULT", "result"}},
                .name = "name"},
      .examples = {{"millrace transaction abort billing-1 --yes",
                    "its program is gone, and its timeout is long"}},
      .answer = or_failed<abort_transaction>,
  };
}

}  // namespace millrace::cli
