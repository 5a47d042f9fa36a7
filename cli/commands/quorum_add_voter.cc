#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "cli/commands/commands.h"
#include "cli/commands/voter_choice.h"
#include "proto/kafka/messages/add_raft_voter.h"

namespace millrace::cli {
namespace {

using kafka::AddRaftVoterRequest;
using kafka::AddRaftVoterResponse;
using Listener = AddRaftVoterRequest::Listener;

// NAME://HOST:PORT; an address of IPv6 stands in brackets.
Answer<Listener> parse_listener(const std::string& text) {
  const auto bad = problem(usage_problem(
      "--endpoint", fmt::format("--endpoint '{}' is not of the form NAME://HOST:PORT", text),
      "such as CONTROLLER://node4.example.com:9093"));
  const auto scheme = text.find("://");
  const auto colon = text.rfind(':');
  if (scheme == std::string::npos || scheme == 0 || colon <= scheme + 3) return bad;
  Listener listener;
  listener.name = text.substr(0, scheme);
  listener.host = text.substr(scheme + 3, colon - scheme - 3);
  if (listener.host.starts_with('[') && listener.host.ends_with(']')) {
    listener.host = listener.host.substr(1, listener.host.size() - 2);
  }
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data() + colon + 1, end, listener.port);
  if (error != std::errc() || stop != end || listener.port == 0 || listener.host.empty()) {
    return bad;
  }
  return listener;
}

Answer<std::vector<Listener>> listeners_of(const Invocation& invocation) {
  std::vector<Listener> listeners;
  for (const auto& text : invocation.all("--endpoint")) {
    auto listener = parse_listener(text);
    if (!listener) return problem(listener.error());
    listeners.push_back(std::move(*listener));
  }
  return listeners;
}

/// As after a change whose answer was lost.
bool votes_already(const QuorumView& quorum, const VoterChoice& choice) {
  return std::any_of(quorum.voters.begin(), quorum.voters.end(), [&](const auto& voter) {
    return voter.node == choice.node && voter.directory_id == choice.directory.to_string();
  });
}

Outcome add_voter(Context& context) {
  const auto& invocation = context.invocation();
  const auto listeners = listeners_of(invocation);
  if (!listeners) return Outcome::failed(listeners.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto quorum = describe_quorum(**client);
  if (!quorum) return Outcome::failed(quorum.error());
  const auto voter = chosen_voter(invocation, *quorum, [](const QuorumReplica& replica) {
    return replica.role == "observer" && !replica.is_silent();
  });
  if (!voter) return Outcome::failed(voter.error());
  if (votes_already(*quorum, *voter)) {
    Outcome outcome;
    outcome.items.push_back(voter_json(*voter, "added"));
    outcome.notes.push_back(
        fmt::format("node {} votes already: there was nothing to change", to_string(voter->node)));
    return outcome;
  }
  AddRaftVoterRequest request;
  request.timeout_ms = (*client)->node_timeout_ms();
  request.listeners = *listeners;
  return change_vote<AddRaftVoterResponse>(
      **client, std::move(request), *voter,
      fmt::format("cannot make node {} a voter", to_string(voter->node)), "added");
}

}  // namespace

Command quorum_add_voter_command() {
  auto options = voter_options();
  options.push_back({.names = "--endpoint",
                     .value = "NAME://HOST:PORT",
                     .text =
                         "where the other voters reach it; Apache Kafka needs it, Millrace finds "
                         "nodes by their id",
                     .repeatable = true});
  return {
      .path = "quorum add-voter",
      .summary = "Make an observer a voter of the metadata quorum",
      .details =
          "The node has to follow the leader and to have caught up. The command returns when a "
          "majority has agreed. It succeeds if the node is a voter already, so that it can be "
          "repeated.",
      .options = std::move(options),
      .shape = voter_shape("added"),
      .examples = {{"millrace quorum add-voter --node 4", "the one directory that node 4 has"},
                   {"millrace quorum add-voter --node 4 --directory-id AAAAAAAAAAAAAAAAAAAABA",
                    "one of several that the quorum knows"}},
      .answer = add_voter,
  };
}

}  // namespace millrace::cli
