#include "node/metadata/request_router.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/command_codec.h"

namespace millrace::node {
namespace {

controller::CommandResult failure(ErrorCode code, std::string message) {
  controller::CommandResult result;
  result.error = Error{code, std::move(message)};
  return result;
}

/// Only what left this node may have happened.
controller::CommandResult unanswered(const Error& why) {
  const bool left = why.code == ErrorCode::kReplicaNotAvailable || why.code == ErrorCode::kTimedOut;
  if (!left) return failure(why.code, why.message);
  return failure(ErrorCode::kTimedOut, "the node that leads the quorum did not answer (" +
                                           why.message +
                                           "): the change may or may not have happened");
}

controller::CommandResult result_of_response(const Result<SharedBytes>& response) {
  if (!response && response.error().code == ErrorCode::kWouldBlock)
    return failure(ErrorCode::kNotController, response.error().message);
  if (!response) return unanswered(response.error());
  auto result = controller::decode_result(response->view());
  if (!result) return unanswered({ErrorCode::kReplicaNotAvailable, result.error().message});
  return std::move(*result);
}

/// The senders of the other commands are parts of a node, which retry by themselves.
bool is_admin_command(const controller::Command& command) {
  using namespace controller;
  return std::visit(
      []<class Body>(const Body& /*body*/) {
        if constexpr (OfSubject<Body>) return Body::kKind.is_admin_command.value;
        return OneOf<Body, CreateTopics, DeleteTopics, CreatePartitions, AlterConfigs,
                     UnregisterBroker, UpdateFeatures, MovePartitions, ElectLeaders>;
      },
      command.body);
}

/// Returns false if it is not safe to send the request again after an unknown outcome.
bool try_mark_as_retry(controller::Request& request, Offset metadata_end) {
  if (const auto* of_quorum = std::get_if<controller::QuorumCommand>(&request))
    return std::holds_alternative<controller::DescribeQuorum>(of_quorum->body);
  auto& command = std::get<controller::Command>(request);
  if (command.id) command.id->retry_from = metadata_end;
  return command.id || std::holds_alternative<controller::AllocateProducerIds>(command.body);
}

}  // namespace

controller::CommandResult RequestRouter::nobody_leads() {
  const auto standing = exits_.standing();
  return failure(ErrorCode::kNotController,
                 fmt::format("no node leads the metadata quorum{}{}; nothing was done, try again",
                             standing.empty() ? "" : ": ", standing));
}

void RequestRouter::submit(controller::Request request, Done done, MonotonicTime now) {
  now_ = now;
  if (auto* command = std::get_if<controller::Command>(&request);
      command != nullptr && is_admin_command(*command)) {
    if (const auto id = exits_.new_id()) command->id = controller::CommandId{*id};
  }
  wait({std::move(request), std::move(done), now + kLeaderPatience, now + kForwardTimeout,
        exits_.committed_end()});
  send_waiting();
}

void RequestRouter::on_request(const SharedBytes& bytes, Answer answer) {
  auto request = controller::decode_request(bytes.view());
  if (!request) return std::move(answer)(fail(request.error()));
  auto done = [answer = std::move(answer)](controller::CommandResult result) mutable {
    std::move(answer)(controller::encode(result));
  };
  if (active_here_) return exits_.run_here(std::move(*request), std::move(done));
  done(nobody_leads());
}

void RequestRouter::on_leader(std::optional<NodeId> leader, bool active_here) {
  leader_ = leader;
  active_here_ = active_here;
  send_waiting();
}

/// First those whose time is over: what is sent may come back refused, again and again.
void RequestRouter::tick(MonotonicTime now) {
  now_ = now;
  abandon_old_leader();
  while (!waiting_.empty() && waiting_.front().deadline <= now) {
    auto late = std::move(waiting_.front());
    waiting_.pop_front();
    give_up(std::move(late), nobody_leads());
  }
  send_waiting();
}

/// Kept in order of their deadlines.
void RequestRouter::wait(Waiting waiting) {
  if (waiting_.size() >= kWaitingRequestsMax) {
    return give_up(std::move(waiting),
                   failure(ErrorCode::kLimitReached,
                           "too many requests wait for the metadata quorum; try again"));
  }
  const auto place = std::upper_bound(
      waiting_.begin(), waiting_.end(), waiting.deadline,
      [](MonotonicTime deadline, const Waiting& other) { return deadline < other.deadline; });
  waiting_.insert(place, std::move(waiting));
}

/// What is refused on the way waits for the next turn.
void RequestRouter::send_waiting() {
  if (!active_here_ && !leader_) return;
  for (auto& each : std::exchange(waiting_, {})) send(std::move(each));
}

void RequestRouter::send(Waiting waiting) {
  const std::uint64_t attempt = ++last_attempt_;
  const NodeId to = active_here_ ? kNoNode : *leader_;
  const controller::Request& request =
      in_flight_.emplace(attempt, InFlight{std::move(waiting), to}).first->second.waiting.request;
  if (active_here_) {
    return exits_.run_here(request, [this, attempt](controller::CommandResult result) {
      on_result(attempt, std::move(result));
    });
  }
  exits_.ask(to, controller::encode(request), kForwardTimeout,
             [this, attempt](const Result<SharedBytes>& response) {
               on_result(attempt, result_of_response(response));
             });
}

void RequestRouter::on_result(std::uint64_t attempt, controller::CommandResult result) {
  auto sent = in_flight_.extract(attempt);
  if (sent.empty()) return;  // abandoned
  Waiting& waiting = sent.mapped().waiting;
  // Only a result that the controller has decided has a metadata offset.
  if (!result.error || result.metadata_end != kNoOffset)
    return std::move(waiting.done)(std::move(result));
  if (result.error->code == ErrorCode::kNotController) return wait(std::move(waiting));
  if (result.error->code != ErrorCode::kTimedOut ||
      !try_mark_as_retry(waiting.request, waiting.metadata_end))
    return give_up(std::move(waiting), std::move(result));
  if (std::holds_alternative<controller::Command>(waiting.request)) {
    waiting.unknown_outcome = std::move(result.error);
    waiting.deadline = std::min(now_ + kLeaderPatience, waiting.retries_until);
  }
  wait(std::move(waiting));
}

/// A leader that has vanished sends no error, and its connection lasts much longer than an
/// election.
void RequestRouter::abandon_old_leader() {
  if (!leader_) return;
  std::vector<std::uint64_t> overdue;
  for (auto& [attempt, sent] : in_flight_) {
    if (sent.to == kNoNode || sent.to == leader_) continue;
    if (!sent.abandon_at) sent.abandon_at = now_ + kOldLeaderTimeout;
    if (now_ >= *sent.abandon_at) overdue.push_back(attempt);
  }
  for (const std::uint64_t attempt : overdue)
    on_result(attempt, unanswered({ErrorCode::kTimedOut, "another node leads now"}));
}

/// The error must not say that nothing was done if an earlier attempt may have taken effect.
void RequestRouter::give_up(Waiting waiting, controller::CommandResult result) {
  if (waiting.unknown_outcome) result.error = std::move(waiting.unknown_outcome);
  std::move(waiting.done)(std::move(result));
}

}  // namespace millrace::node
