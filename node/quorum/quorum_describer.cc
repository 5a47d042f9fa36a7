#include "node/quorum/quorum_describer.h"

#include <chrono>

namespace millrace::node {
namespace {

/// After so long without a word of a replica the leader says that it never heard of it.
constexpr std::chrono::seconds kNewLeaderPatience{10};

}  // namespace

TimestampMs QuorumDescriber::wall_time(MonotonicTime past) const {
  const auto since = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - past);
  return TimestampMs(clock_.wall_now().value() - since.count());
}

void QuorumDescriber::observe() {
  const auto* leader = std::get_if<raft::Leader>(&core_.state().role);
  if (leader == nullptr) return caught_up_.clear();
  for (const auto& [replica, progress] : leader->progress) {
    // A dead replica also has the whole log while nothing is appended.
    if (progress.match == core_.state().log.end()) caught_up_[replica] = wall_time(progress.heard);
  }
}

controller::QuorumReplica QuorumDescriber::describe_self() const {
  const auto now = clock_.wall_now();
  return {self().id, self().directory, core_.state().log.end(), now, now, {}};
}

controller::QuorumReplica QuorumDescriber::describe_other(const raft::Replica& replica) const {
  controller::QuorumReplica description{replica.id, replica.directory, Offset(0)};
  const auto& progress = std::get<raft::Leader>(core_.state().role).progress;
  const auto known = progress.find(replica);
  if (known == progress.end()) return description;
  const bool has_answered = known->second.round > 0;
  description.log_end = has_answered ? known->second.match : kNoOffset;
  // A new leader reports a fetch time for a while even for a replica that has not answered yet.
  if (has_answered || clock_.now() - known->second.heard < kNewLeaderPatience)
    description.last_fetch = wall_time(known->second.heard);
  if (const auto caught_up = caught_up_.find(replica); caught_up != caught_up_.end())
    description.last_caught_up = caught_up->second;
  return description;
}

controller::QuorumDescription QuorumDescriber::describe() const {
  controller::QuorumDescription description;
  description.leader = self().id;
  description.epoch = core_.term().value();
  description.high_watermark = core_.committed_end();
  for (const auto& voter : core_.voters())
    description.voters.push_back(voter == self() ? describe_self() : describe_other(voter));
  for (const auto& [replica, progress] : std::get<raft::Leader>(core_.state().role).progress) {
    if (!core_.voters().contains(replica)) description.observers.push_back(describe_other(replica));
  }
  if (!core_.voters().contains(self())) description.observers.push_back(describe_self());
  return description;
}

}  // namespace millrace::node
