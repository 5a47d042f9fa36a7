#include "broker/replication/followers.h"

#include "broker/limits.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using std::chrono::seconds;

const MonotonicTime kBegin{seconds(100)};
const NodeId kLeader(1), kSecond(2), kThird(3);

/// A partition with three replicas as node 1 leads it, with a log that ends at 100.
struct Fixture {
  Fixture(std::vector<NodeId> isr, std::int32_t isr_min) {
    role.leader = kLeader;
    role.leader_epoch = LeaderEpoch(4);
    role.partition_epoch = PartitionEpoch(9);
    role.replicas = {kLeader, kSecond, kThird};
    role.isr = std::move(isr);
    role.min_insync_replicas = isr_min;
    for (const NodeId node : role.replicas) brokers[node] = {BrokerEpoch(7), false};
    followers = Followers(kLeader, role, kBegin);
    followers.on_own_end(log_end);
  }

  void attach(NodeId node, int acked_end, MonotonicTime now, std::int64_t broker_epoch = 7) {
    AttachRequest ask;
    ask.session = SessionNumber(++sessions);
    ask.broker_epoch = BrokerEpoch(broker_epoch);
    ask.log_end = ask.acked_end = Offset(acked_end);
    REQUIRE(followers.attach(node, ask, log_end, now));
  }

  /// Returns the ISR that the leader proposes; empty if it proposes no change.
  std::vector<NodeId> wanted(MonotonicTime now) {
    const auto change = followers.propose({}, {log_end, Offset(50), Offset(0)}, brokers,
                                          {seconds(30), kReplicaStallMax}, now);
    std::vector<NodeId> members;
    if (change)
      for (const auto& member : change->isr) members.push_back(member.id);
    return members;
  }

  /// The controller has applied the proposal.
  void commit(std::vector<NodeId> isr, MonotonicTime now = kBegin) {
    const PartitionEpoch proposed_in = role.partition_epoch;
    role.isr = std::move(isr);
    role.partition_epoch = PartitionEpoch(proposed_in.value() + 1);
    followers.on_role(role, now);
    followers.on_proposal_result({{}, proposed_in, ProposalOutcome::kDone});
  }

  LeaderAndIsr role;
  BrokerStates brokers;
  Followers followers;
  Offset log_end{100};
  std::uint64_t sessions = 0;
};

TEST_CASE("a replica that was too slow waits before it joins again, unless it is needed") {
  for (const std::int32_t isr_min : {2, 3}) {
    CAPTURE(isr_min);
    Fixture f({kLeader, kSecond, kThird}, isr_min);
    f.attach(kSecond, 100, kBegin);
    f.attach(kThird, 60, kBegin);
    const auto later = kBegin + seconds(31);
    REQUIRE(f.wanted(later) == std::vector{kLeader, kSecond});
    f.commit({kLeader, kSecond});
    f.attach(kThird, 100, later);
    const bool is_needed = isr_min == 3;
    REQUIRE(f.wanted(later) ==
            (is_needed ? std::vector{kLeader, kSecond, kThird} : std::vector<NodeId>()));
    if (is_needed) continue;
    REQUIRE(f.wanted(later + kRejoinDelayMin) == std::vector{kLeader, kSecond, kThird});
  }
}

TEST_CASE("the high watermark does not wait for a follower that the leader's reads delay") {
  Fixture f({kLeader, kSecond}, 2);
  f.attach(kSecond, 100, kBegin);
  f.attach(kThird, 10, kBegin);
  for (auto now = kBegin; now < kBegin + 2 * kKeepUpTime; now += kIsrCheckInterval) {
    f.followers.restart_lag_clock(kThird, now);
    REQUIRE(f.wanted(now).empty());
    REQUIRE(f.followers.replicas().high_watermark(Offset(50)) == Offset(100));
  }
}

TEST_CASE("a follower that attaches with less than it had acknowledged counts with less") {
  Fixture f({kLeader, kSecond}, 2);
  f.attach(kSecond, 80, kBegin);
  REQUIRE(f.followers.replicas().high_watermark(Offset(0)) == Offset(80));
  f.attach(kSecond, 70, kBegin);
  REQUIRE(f.followers.replicas().high_watermark(Offset(0)) == Offset(70));
}

TEST_CASE("what a follower acknowledged before it registered again does not count") {
  Fixture f({kLeader, kSecond}, 2);
  f.attach(kSecond, 80, kBegin);
  f.brokers[kSecond].epoch = BrokerEpoch(8);
  f.followers.on_brokers(f.brokers);
  REQUIRE(f.followers.replicas().high_watermark(Offset(0)) == Offset(0));
  REQUIRE(f.wanted(kBegin).empty());
  f.attach(kSecond, 100, kBegin, 8);
  REQUIRE(f.followers.replicas().high_watermark(Offset(0)) == Offset(100));
}

TEST_CASE("a late response does not withdraw the proposal that came after it") {
  Fixture f({kLeader, kSecond}, 2);
  f.attach(kSecond, 100, kBegin);
  f.attach(kThird, 60, kBegin);
  REQUIRE(f.wanted(kBegin) == std::vector{kLeader, kSecond, kThird});
  f.followers.on_proposal_result({{}, PartitionEpoch(8), ProposalOutcome::kRefused});
  REQUIRE(f.followers.replicas().high_watermark(Offset(0)) == Offset(60));
  f.followers.on_proposal_result({{}, PartitionEpoch(9), ProposalOutcome::kRefused});
  REQUIRE(f.followers.replicas().high_watermark(Offset(0)) == Offset(100));
}

TEST_CASE("an ISR is settled only while time alone cannot change it") {
  Fixture f({kLeader, kSecond}, 2);
  REQUIRE_FALSE(f.followers.is_isr_settled(f.log_end, kBegin));
  f.attach(kSecond, 100, kBegin);
  REQUIRE(f.followers.is_isr_settled(f.log_end, kBegin));
  REQUIRE(f.wanted(kBegin + seconds(1'000)).empty());
  REQUIRE_FALSE(f.followers.is_isr_settled(f.log_end + 1, kBegin));
  f.attach(kThird, 100, kBegin);
  REQUIRE_FALSE(f.followers.is_isr_settled(f.log_end, kBegin));
}

}  // namespace
}  // namespace millrace::broker
