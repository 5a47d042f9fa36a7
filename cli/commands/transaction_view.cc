#include "cli/commands/transaction_view.h"

namespace millrace::cli {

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
  CLI_LET(node, with_transaction_coordinator(client, id, "cannot look at transactional id " + id,
                                             describe));
  view.coordinator = node;
  return view;
}

}  // namespace millrace::cli
