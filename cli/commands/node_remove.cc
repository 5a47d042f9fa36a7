#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/commands/node_conditions.h"
#include "cli/commands/node_items.h"
#include "cli/placement/drain.h"
#include "cli/text/duration.h"
#include "cli/text/node_ids.h"
#include "proto/kafka/messages/unregister_broker.h"

namespace millrace::cli {
namespace {

using kafka::KafkaError;
using kafka::UnregisterBrokerRequest;
using kafka::UnregisterBrokerResponse;

/// Fails for a voter, because a removed node would still count towards the size of the quorum.
Answer<void> check_not_voter(Client& client, NodeId id) {
  const auto quorum = describe_quorum(client);
  if (!quorum) return problem(quorum.error());
  for (const auto& voter : quorum->voters) {
    if (voter.node != id) continue;
    return problem({ExitCode::kFailed, "NODE_VOTES", to_string(id),
                    fmt::format("node {} is a voter of the metadata quorum", to_string(id)),
                    fmt::format("remove it with millrace quorum remove-voter --node {}, and add "
                                "another voter with add-voter",
                                to_string(id))});
  }
  return {};
}

/// Fails for a running node, which would register again.
Answer<void> check_stopped(Client& client, NodeId id) {
  const auto brokers = registered_brokers(client);
  if (!brokers) return problem(brokers.error());
  for (const auto& node : brokers->nodes) {
    if (node.id != id) continue;
    if (node.fenced.value_or(true)) return {};
    return problem({ExitCode::kFailed, "NODE_RUNS", to_string(id),
                    fmt::format("node {} is running", to_string(id)),
                    fmt::format("empty it with millrace node drain {} --wait 1h, then stop it",
                                to_string(id))});
  }
  return problem(no_such_node(id));
}

Answer<void> unregister(Client& client, NodeId id) {
  const auto response = client.change<UnregisterBrokerResponse>(
      [&](std::int16_t) {
        UnregisterBrokerRequest request;
        request.broker_id = id;
        return request;
      },
      [](const auto& answer) { return answer.error_code == KafkaError::kNotController; });
  if (!response) return problem(response.error());
  if (response->error_code == KafkaError::kNone) return {};
  return problem(refused_by_node(response->error_code, response->error_message.value_or(""),
                                 to_string(id),
                                 fmt::format("cannot unregister node {}", to_string(id))));
}

Outcome remove_node(Context& context) {
  const auto id = parse_node_id("ID", context.invocation().arguments().front());
  if (!id) return Outcome::failed(id.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  if (auto seen = check_sees_all_topics(**client); !seen) return Outcome::failed(seen.error());
  if (auto votes = check_not_voter(**client, *id); !votes) return Outcome::failed(votes.error());
  if (auto stopped = check_stopped(**client, *id); !stopped)
    return Outcome::failed(stopped.error());
  auto how = parse_reassign_options(context.invocation());
  if (!how.timeout) how.timeout = kDurationMax;
  auto outcome = drain(context, **client, {*id}, how);
  if (how.is_dry || !outcome.errors.empty()) return outcome;
  outcome.notes.clear();
  if (auto done = unregister(**client, *id); !done) {
    outcome.errors.push_back(done.error());
  } else {
    outcome.notes.push_back(fmt::format("node {} is unregistered", to_string(*id)));
  }
  return outcome;
}

}  // namespace

Command node_remove_command() {
  return {
      .path = "node remove",
      .summary = "Reassign the replicas of a dead node, and unregister it",
      .details =
          "For a node that will not come back. Its replicas are first rebuilt on other nodes, from "
          "in-sync replicas. The node stays registered if it has the only copy of a partition.",
      .argument = {.name = "ID", .text = "the node to remove", .min = 1, .max = 1},
      .options = reassign_flags(),
      .shape = move_shape(),
      .examples = {{"millrace node remove 3", "return when all its replicas are reassigned"}},
      .answer = remove_node,
  };
}

}  // namespace millrace::cli
