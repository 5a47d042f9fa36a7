#pragma once

#include <map>

#include "base/clock.h"
#include "controller/metadata/command.h"
#include "raft/raft.h"

namespace millrace::node {

/// What a leader tells of its quorum to whoever asks (DescribeQuorum, KIP-595 and KIP-836): how far
/// every copy of the metadata log is, and when it was last heard of. Shares the core's thread; both
/// outlive it.
class QuorumDescriber {
 public:
  QuorumDescriber(const raft::Raft& core, const Clock& clock) : core_(core), clock_(clock) {}

  /// Notes who has the whole log right now. To be called often: the times are as exact as that.
  void observe();

  /// Requires: the core leads.
  [[nodiscard]] controller::QuorumDescription describe() const;

 private:
  [[nodiscard]] TimestampMs wall_time(MonotonicTime past) const;
  [[nodiscard]] const raft::Replica& self() const { return core_.state().config.self; }
  [[nodiscard]] controller::QuorumReplica describe_self() const;
  [[nodiscard]] controller::QuorumReplica describe_other(const raft::Replica& replica) const;

  const raft::Raft& core_;
  const Clock& clock_;
  std::map<raft::Replica, TimestampMs> caught_up_;  // when, last; empty unless the core leads
};

}  // namespace millrace::node
