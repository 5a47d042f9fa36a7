#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>

#include "cli/commands/commands.h"
#include "cli/commands/quorum_view.h"
#include "cli/context.h"
#include "proto/kafka/messages/transfer_quorum_leadership.h"

namespace millrace::cli {
namespace {

using kafka::KafkaError;
using kafka::TransferQuorumLeadershipRequest;
using kafka::TransferQuorumLeadershipResponse;

constexpr std::chrono::milliseconds kTransferPollInterval{100};

Answer<void> check_can_transfer(Client& client) {
  auto node = client.any_node();
  if (!node) return problem(node.error());
  if ((*node)->has(kafka::ApiKey::kTransferQuorumLeadership)) return {};
  return problem(
      {ExitCode::kFailed, "UNSUPPORTED_VERSION", (*node)->endpoint().text(),
       fmt::format("{} has no request to transfer the quorum's leadership: Apache Kafka has none",
                   (*node)->endpoint().text()),
       "in Apache Kafka, stop the leader so that another voter is elected"});
}

Answer<void> ask_to_transfer(Client& client, NodeId to) {
  const auto response = client.change<TransferQuorumLeadershipResponse>(
      [&](std::int16_t) {
        TransferQuorumLeadershipRequest request;
        request.cluster_id.reset();
        request.timeout_ms = client.node_timeout_ms();
        request.to_id = to;
        return request;
      },
      [](const auto& answer) { return answer.error_code == KafkaError::kNotController; });
  if (!response) return problem(response.error());
  if (response->error_code == KafkaError::kNone) return {};
  const auto id = to_string(to);
  return problem(refused_by_node(response->error_code, response->error_message.value_or(""), id,
                                 fmt::format("cannot transfer leadership to node {}", id)));
}

Answer<void> check_may_lead(const QuorumView& quorum, NodeId to) {
  const auto id = to_string(to);
  const auto voter = std::ranges::find(quorum.voters, to, &QuorumReplica::node);
  if (voter == quorum.voters.end()) {
    return problem({ExitCode::kFailed, "VOTER_NOT_FOUND", id,
                    fmt::format("cannot transfer leadership to node {}: it is not a voter", id),
                    "millrace quorum describe shows the voters"});
  }
  if (!voter->last_fetch_ms_ago || !voter->is_silent()) return {};
  return problem(
      {ExitCode::kFailed, "VOTER_MISSING", id,
       fmt::format("cannot transfer leadership to node {}: the leader has no contact with it", id),
       "start it, or choose another voter"});
}

// The lead is handed over by an election, which takes a moment and may go another way.
Answer<QuorumView> wait_for_leader(Client& client, NodeId to) {
  const auto deadline = std::chrono::steady_clock::now() + client.timeout();
  while (true) {
    auto quorum = describe_quorum(client);
    if (!quorum && quorum.error().code != kNoQuorumLeader) return problem(quorum.error());
    if (quorum && quorum->leader == to) return quorum;
    if (std::chrono::steady_clock::now() + kTransferPollInterval > deadline) {
      const auto leader = quorum ? "node " + to_string(quorum->leader) : "nobody";
      return problem({ExitCode::kTimedOut, "TIMED_OUT", to_string(to),
                      fmt::format("node {} was asked to lead, but {} leads", to_string(to), leader),
                      "look at its lag with millrace quorum describe, and try again"});
    }
    std::this_thread::sleep_for(kTransferPollInterval);
  }
}

Outcome transfer(Context& context) {
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const NodeId to(static_cast<std::int32_t>(context.invocation().integer("--to").value_or(0)));
  if (auto able = check_can_transfer(**client); !able) return Outcome::failed(able.error());
  Outcome outcome;
  const auto now = describe_quorum(**client);
  if (const auto able = now ? check_may_lead(*now, to) : Answer<void>(); !able)
    return Outcome::failed(able.error());
  if (now && now->leader == to) {
    outcome.notes.push_back(fmt::format("node {} leads already", to_string(to)));
  } else if (auto asked = ask_to_transfer(**client, to); !asked) {
    return Outcome::failed(asked.error());
  }
  const auto quorum = wait_for_leader(**client, to);
  if (!quorum) return Outcome::failed(quorum.error());
  outcome.items.push_back({{"leader_id", to.value()}, {"leader_epoch", quorum->epoch}});
  return outcome;
}

}  // namespace

Command quorum_transfer_command() {
  return {
      .path = "quorum transfer",
      .summary = "Transfer leadership of the metadata quorum to another voter",
      .details =
          "Returns when the voter leads, at once if it does already. For maintenance, so that the "
          "quorum is not without a "
          "leader "
          "for a moment. Apache Kafka has no such request.",
      .options = {{.names = "--to",
                   .value = "ID",
                   .text = "voter that becomes the leader",
                   .kind = ValueKind::kInteger,
                   .required = true}},
      .shape = {.fields = {{"leader_id", FieldType::kInteger, "node that leads now"},
                           {"leader_epoch", FieldType::kInteger, "epoch of the leader"}},
                .columns = {{"LEADER", "leader_id"}, {"EPOCH", "leader_epoch"}},
                .name = "leader_id"},
      .examples = {{"millrace quorum transfer --to 2", "before the leader's node is restarted"}},
      .answer = transfer,
  };
}

}  // namespace millrace::cli
