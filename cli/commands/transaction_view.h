#pragma once

#include <chrono>
#include <string>
#include <thread>

#include "cli/commands/coordinator_lookup.h"
#include "cli/commands/node_choice.h"
#include "cli/context.h"
#include "proto/kafka/messages/describe_transactions.h"
#include "proto/kafka/messages/list_transactions.h"

/// What the commands about transactions ask of the cluster.
namespace millrace::cli {

inline constexpr std::chrono::milliseconds kTransactionAskAgain{100};

/// Calls `ask(session)` with the coordinator of the id until the error code that it returns is
/// none, or final. `attempt` says what could not be done.
template <class Ask>
Answer<NodeId> with_transaction_coordinator(Client& client, const std::string& id,
                                            const std::string& attempt, Ask ask) {
  const auto deadline = std::chrono::steady_clock::now() + client.timeout();
  for (;;) {
    CLI_LET(found, find_coordinator(client, CoordinatorKind::kTransaction, id));
    kafka::KafkaError error = found.error;
    if (error == kafka::KafkaError::kNone) {
      CLI_LET(cluster, client.cluster_metadata());
      CLI_LET(session, client.advertised_node(cluster, found.node));
      CLI_LET(answered, ask(*session));
      error = answered;
    }
    if (error == kafka::KafkaError::kNone) return found.node;
    const bool may_pass =
        is_coordinator_changing(error) || error == kafka::KafkaError::kConcurrentTransactions;
    if (!may_pass || std::chrono::steady_clock::now() + kTransactionAskAgain > deadline)
      return problem(refused_by_node(error, found.message, id, attempt));
    std::this_thread::sleep_for(kTransactionAskAgain);
  }
}

/// Those that one of the nodes coordinates.
Answer<kafka::ListTransactionsResponse> transactions_of(
    const ChosenNodes& nodes, NodeId id, const kafka::ListTransactionsRequest& request);

struct TransactionView {
  NodeId coordinator;
  kafka::DescribeTransactionsResponse::TransactionState state;
};
Answer<TransactionView> describe_transaction(Client& client, const std::string& id);

}  // namespace millrace::cli
