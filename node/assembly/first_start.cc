#include "node/assembly/first_start.h"

#include "node/log/log.h"

namespace millrace::node {

Status create_first_users(BrokerLife& life, const FirstUsers& file) {
  ASSIGN_OR_RETURN(auto users, file.read());
  if (users.empty()) return {};
  const auto created =
      life.carry_out(controller::Command{controller::AlterScramCredentials{users, true}},
                     "the first users are not there yet");
  if (!created && created.error().code == ErrorCode::kShuttingDown) return fail(created.error());
  if (!created) {
    log_warn("the cluster does not take the first users that this node was formatted with",
             {{"reason", created.error().message}});
    return {};
  }
  log_info(
      "sent the SCRAM credentials of storage format --add-scram to the controller, which creates "
      "them only if the cluster never had users",
      {{"count", users.size()}});
  return file.remove();
}

Status take_first_vote(BrokerLife& life, const raft::Replica& self, const raft::VoterSet& voters,
                       std::size_t first_voter_count) {
  const auto [id, directory] = self;
  std::vector<controller::QuorumCommand> steps;
  for (const raft::Replica& voter : voters) {
    if (voter.id == id && voter.directory != directory)
      steps.push_back({controller::RemoveVoter{id, voter.directory}});
  }
  // The predecessor may be gone already, if this node has restarted between the two steps.
  const bool lacks_voter = voters.size() < first_voter_count || voters.size() % 2 == 0;
  if (!steps.empty() || (!voters.contains(id) && lacks_voter))
    steps.push_back({controller::AddVoter{id, directory}});
  for (const controller::QuorumCommand& step : steps) {
    const auto done = life.carry_out(step, "this node has no vote yet");
    if (done) continue;
    if (done.error().code == ErrorCode::kShuttingDown) return fail(done.error());
    log_warn("the quorum has refused to change this node's vote; see millrace quorum describe",
             {{"reason", done.error().message}});
  }
  return {};
}

}  // namespace millrace::node
