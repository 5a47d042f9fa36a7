#include "cli/commands/transaction_view.h"

namespace millrace::cli {

Answer<kafka::ListTransactionsResponse> transactions_of(
    const ChosenNodes& nodes, NodeId id, const kafka::ListTransactionsRequest& request) {
  const auto deadline = std::chrono::steady_clock::now() + nodes.client->timeout();
  CLI_LET(node, nodes.client->advertised_node(nodes.cluster, id));
  for (;;) {
    CLI_LET(response,
            node->ask<kafka::ListTransactionsResponse>([&](std::int16_t) { return request; }));
    if (response.error_code == kafka::KafkaError::kNone) return response;
    if (!is_coordinator_changing(response.error_code) ||
        std::chrono::steady_clock::now() > deadline) {
      return problem(refused_by_node(response.error_code, "", to_string(id),
                                     "cannot list the transactions of node " + to_string(id)));
    }
    std::this_thread::sleep_for(kTransactionRetryBackoff);
  }
}

Answer<TransactionView> describe_transaction(Client& client, const std::string& id) {
  TransactionView view;
  const auto describe = [&](NodeSession& coordinator) -> Answer<kafka::KafkaError> {
    CLI_LET(response, coordinator.ask<kafka::DescribeTransactionsResponse>(
                          [&](std::int16_t) { return kafka::DescribeTransactionsRequest{{id}}; }));
    view.state = std::move(response.transaction_states.at(0));
    if (view.state.error_code != kafka::KafkaError::kTransactionalIdNotFound)
      return view.state.error_code;
    return problem({ExitCode::kFailed, "TRANSACTIONAL_ID_NOT_FOUND", id,
                    "there is no transactional id '" + id + "'",
                    "millrace transaction list shows them"});
  };
  CLI_LET(node, with_transaction_coordinator(client, id, "cannot describe transactional id " + id,
                                             describe));
  view.coordinator = node;
  return view;
}

}  // namespace millrace::cli
