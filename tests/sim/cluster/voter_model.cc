#include "tests/sim/cluster/voter_model.h"

#include <algorithm>

namespace millrace::sim {
namespace {

constexpr Duration kFetchTimeout = std::chrono::seconds(2);

}  // namespace

bool VoterModel::has_majority() const {
  return std::ranges::count_if(kSimulatedVoters,
                               [&](NodeId voter) { return is_connected(voter); }) >= 2;
}

bool VoterModel::keeps_leading(MonotonicTime now) {
  for (const NodeId voter : kSimulatedVoters) {
    if (reaches(voter)) voters_[voter].heard = now;
  }
  if (has_majority()) had_majority_at_ = now;
  return now - had_majority_at_ < kFetchTimeout;
}

bool VoterModel::try_elect(Random& random, Offset log_end, MonotonicTime now) {
  const auto first = random.below(kSimulatedVoters.size());
  for (std::size_t i = 0; i < kSimulatedVoters.size(); ++i) {
    leader_ = kSimulatedVoters[(first + i) % kSimulatedVoters.size()];
    if (!has_majority()) continue;
    on_committed(log_end);
    return keeps_leading(now);
  }
  return false;
}

void VoterModel::on_committed(Offset end) {
  for (const NodeId voter : kSimulatedVoters) {
    if (reaches(voter)) voters_[voter].log_end = end;
  }
}

bool VoterModel::is_leaderless(NodeId voter, Offset applied_end, MonotonicTime now) const {
  const auto found = voters_.find(voter);
  return found != voters_.end() && now - found->second.heard >= kFetchTimeout &&
         applied_end >= found->second.log_end;
}

}  // namespace millrace::sim
