#include "broker/replication/isr_requests.h"

namespace millrace::broker {

namespace {

/// The controller may still apply a change only if its response was lost.
ProposalOutcome outcome_of(const std::optional<Error>& error) {
  if (!error) return ProposalOutcome::kDone;
  const bool is_lost =
      error->code == ErrorCode::kTimedOut || error->code == ErrorCode::kReplicaNotAvailable;
  return is_lost ? ProposalOutcome::kUnknown : ProposalOutcome::kRefused;
}

}  // namespace

std::optional<controller::AlterPartitions> IsrRequests::take_command(NodeId self,
                                                                     BrokerEpoch epoch) {
  if (!in_flight_.empty() || queued_.empty()) return std::nullopt;
  controller::AlterPartitions command{self, epoch, std::exchange(queued_, {})};
  in_flight_ = command.changes;
  return command;
}

std::vector<IsrChangeResult> IsrRequests::on_done(const controller::CommandResult& result) {
  std::vector<IsrChangeResult> answers;
  for (std::size_t i = 0; i < in_flight_.size(); ++i) {
    const bool is_told = !result.error && i < result.isr_outcomes.size();
    answers.push_back({in_flight_[i].id, in_flight_[i].partition_epoch,
                       outcome_of(is_told ? result.isr_outcomes[i].error : result.error)});
  }
  in_flight_.clear();
  return answers;
}

}  // namespace millrace::broker
