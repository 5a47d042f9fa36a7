#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/commands/node_items.h"
#include "cli/commands/voter_choice.h"
#include "cli/placement/cluster_placement.h"
#include "proto/kafka/messages/remove_raft_voter.h"

namespace millrace::cli {
namespace {

using kafka::RemoveRaftVoterRequest;
using kafka::RemoveRaftVoterResponse;

NodeId node_of(const Invocation& invocation) {
  return NodeId(static_cast<std::int32_t>(invocation.integer("--node").value_or(0)));
}

/// The voters that stay and do not answer, e.g. "node 2".
std::string silent_ones(const std::vector<NodeId>& nodes) {
  std::string text;
  for (const NodeId node : nodes)
    text += fmt::format("{}node {}", text.empty() ? "" : ", ", to_string(node));
  return text;
}

/// Refuses what would leave no majority, or voters of which none may be lost.
Answer<void> check_margin(const QuorumView& quorum, const VoterChoice& leaving) {
  std::size_t remaining = 0;
  std::size_t alive = 0;
  std::vector<NodeId> silent;
  for (const auto& voter : quorum.voters) {
    if (voter.node == leaving.node && voter.directory_id == leaving.directory.to_string()) continue;
    ++remaining;
    if (!quorum.tells_times || is_active_voter(voter)) {
      ++alive;
    } else {
      silent.push_back(voter.node);
    }
  }
  // Not a voter, or the last one: the cluster's own answer says it better.
  if (remaining == quorum.voters.size() || remaining == 0) return {};
  if (alive > majority_of(remaining)) return {};
  if (alive < majority_of(remaining)) {
    return problem(
        {ExitCode::kFailed, "NO_MAJORITY", to_string(leaving.node),
         fmt::format(
             "without node {} the quorum has {} voter{}, {} of them alive, and needs {}: no "
             "topic, setting or leader could be changed any more",
             to_string(leaving.node), remaining, remaining == 1 ? "" : "s", alive,
             majority_of(remaining)),
         fmt::format("start {} first; --force removes the voter anyway", silent_ones(silent))});
  }
  return problem(
      {ExitCode::kFailed, "NO_MARGIN", to_string(leaving.node),
       fmt::format("without node {} the quorum has {} voter{}, {} of them alive, and needs {}: it "
                   "could not lose one more",
                   to_string(leaving.node), remaining, remaining == 1 ? "" : "s", alive,
                   majority_of(remaining)),
       "add another voter first with millrace quorum add-voter, or insist with --force"});
}

/// The answer to a removal may be lost, or the node may never have voted: it has no vote now, which
/// is what was asked for. A node that nobody knows is a mistake.
Outcome has_no_vote(Client& client, const QuorumView& quorum, const VoterChoice& voter) {
  const auto brokers = registered_brokers(client);
  if (!brokers) return Outcome::failed(brokers.error());
  const bool is_known = !quorum.of_node(voter.node).empty() ||
                        std::any_of(brokers->nodes.begin(), brokers->nodes.end(),
                                    [&](const auto& each) { return each.id == voter.node; });
  if (!is_known) return Outcome::failed(no_such_node(voter.node));
  auto item = voter_json(voter, "removed");
  if (voter.directory.is_zero()) item["directory_id"] = nullptr;
  Outcome outcome;
  outcome.items.push_back(std::move(item));
  outcome.notes.push_back(
      fmt::format("node {} has no vote: there was nothing to change", to_string(voter.node)));
  return outcome;
}

bool has_vote(const QuorumView& quorum, const VoterChoice& choice) {
  return std::any_of(quorum.voters.begin(), quorum.voters.end(), [&](const auto& voter) {
    const bool is_other_copy = voter.directory_id && !choice.directory.is_zero() &&
                               *voter.directory_id != choice.directory.to_string();
    return voter.node == choice.node && !is_other_copy;
  });
}

Outcome remove_voter(Context& context) {
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto quorum = describe_quorum(**client);
  if (!quorum) return Outcome::failed(quorum.error());
  const auto voter = chosen_voter(context.invocation(), *quorum, [](const QuorumReplica& replica) {
    return replica.role != "observer";
  });
  const bool is_usage = !voter && voter.error().exit == ExitCode::kUsage;
  const auto choice = voter.value_or(VoterChoice{node_of(context.invocation()), DirectoryId()});
  if (!is_usage && !has_vote(*quorum, choice)) return has_no_vote(**client, *quorum, choice);
  if (!voter) return Outcome::failed(voter.error());
  if (!context.invocation().has("--force")) {
    if (auto margin = check_margin(*quorum, *voter); !margin) {
      return Outcome::failed(margin.error());
    }
  }
  return change_vote<RemoveRaftVoterResponse>(
      **client, RemoveRaftVoterRequest(), *voter,
      fmt::format("cannot remove node {} from the voters", to_string(voter->node)), "removed");
}

}  // namespace

Command quorum_remove_voter_command() {
  auto options = voter_options();
  options.push_back({.names = "--force",
                     .text = "even if the remaining voters could not tolerate another failure",
                     .kind = ValueKind::kFlag});
  auto shape = voter_shape("removed");
  shape.fields[1].text += "; null when the node had no vote and its directory is not known";
  shape.fields[1].nullable = true;
  return {
      .path = "quorum remove-voter",
      .summary = "Remove a voter from the metadata quorum",
      .details =
          "The node continues as an observer. Refused without --force if the remaining live voters "
          "would not be a majority, so that no metadata could be changed, or could not tolerate "
          "another failure. Succeeds if the node is not a voter, so that it can be repeated.",
      .options = std::move(options),
      .shape = std::move(shape),
      .examples = {{"millrace quorum remove-voter --node 3", "after a fourth one was added"},
                   {"millrace quorum remove-voter --node 3 --force",
                    "although two voters are left, of which none may be lost"}},
      .answer = remove_voter,
  };
}

}  // namespace millrace::cli
