#include "tests/support/catch.h"
#include "tests/unit/broker/partition/replica_group.h"

namespace millrace::broker {
namespace {

using std::chrono::seconds;

TEST_CASE("a follower with a slow disk leaves the ISR of an idle partition, and comes back") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  group.set_disk_slow(kThree, true, false);
  group.pass(seconds(1));
  REQUIRE(group.role.isr == std::vector{kOne, kTwo});
  group.append("b");
  group.pass(2 * kRejoinDelayMin);
  REQUIRE(group.values(kThree) == "ab");
  REQUIRE(group.role.isr == std::vector{kOne, kTwo});
  group.set_disk_slow(kThree, false, false);
  group.pass(seconds(1));
  REQUIRE(group.role.isr.size() == 3);
}

TEST_CASE("a leader that steps down takes records only where it is needed") {
  const std::int32_t min_isr = GENERATE(2, 3);
  ReplicaGroup group(3, min_isr);
  group.set_disk_slow(kOne, true, true);
  const auto during = group.append("a");
  group.settle();
  REQUIRE(group.is_acked(during) == (min_isr == 3));
  group.set_disk_slow(kOne, true, false);  // the controller has not replaced it
  const auto later = group.append("b");
  group.settle();
  REQUIRE(group.is_acked(later));
}

TEST_CASE("a follower may lag longer while the leader's own disk is slow") {
  ReplicaGroup group;
  group.set_disk_latency(kOne, seconds(4));
  group.slow_disks = {kThree};
  group.append("a");
  group.pass(seconds(4 * kReplicaStallSyncs - 1));
  REQUIRE(group.role.isr.size() == 3);
  if (GENERATE(false, true))
    group.set_disk_latency(kOne, Duration(0));
  else
    group.pass(seconds(1));
  group.pass(std::chrono::milliseconds(500));
  REQUIRE(group.role.isr == std::vector{kOne, kTwo});
}

TEST_CASE("a leader whose write hangs removes no follower from the ISR") {
  ReplicaGroup group;
  group.slow_disks = {kOne};
  const auto token = group.append("a");
  group.pass(seconds(20));
  REQUIRE(group.role.isr.size() == 3);
  group.slow_disks = {};
  group.slow_links = {kTwo, kThree};
  group.pass(kReplicaStallMax / 2);
  group.slow_links = {};
  group.pass(seconds(1));
  REQUIRE(group.role.partition_epoch == PartitionEpoch(0));
  REQUIRE(group.is_acked(token));
}

TEST_CASE("a leader whose read hangs removes no follower from the ISR") {
  ReplicaGroup group;
  group.disk(kOne).has_page_cache = false;
  group.hung_reads = {kOne};
  const auto token = group.append("a");
  group.pass(seconds(20));
  REQUIRE_FALSE(group.is_acked(token));
  group.hung_reads = {};
  group.pass(seconds(1));
  REQUIRE(group.role.partition_epoch == PartitionEpoch(0));
  REQUIRE(group.is_acked(token));
}

TEST_CASE("reads for consumers and for followers outside the ISR may be throttled, no others") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  group.set_disk_slow(kThree, true, false);
  group.pass(seconds(1));
  REQUIRE(group.role.isr == std::vector{kOne, kTwo});
  group.disk(kOne).has_page_cache = false;
  group.hung_reads = {kOne};
  group.append("b");
  group.settle();
  group.fetch(Offset(0));
  group.settle();
  const auto& jobs = group.hung_jobs(kOne);
  REQUIRE(jobs.size() == 3);
  REQUIRE_FALSE(jobs[0].may_be_throttled);  // for node 2
  REQUIRE(jobs[1].may_be_throttled);        // for node 3
  REQUIRE(jobs[2].may_be_throttled);        // for the consumer
}

TEST_CASE("DeleteRecords waits until a follower has made the new log start durable") {
  ReplicaGroup group;
  group.append("a", -1, 3);
  group.pass(seconds(1));
  group.slow_disks = {kThree};
  const auto token = group.delete_records(Offset(2));
  group.pass(seconds(1));
  REQUIRE_FALSE(group.deletions.contains(token));
  group.slow_disks = {};
  group.settle();
  REQUIRE(group.deletions.at(token).log_start == Offset(2));
}

TEST_CASE("a leader that was paused gives its followers the whole lag time again") {
  ReplicaGroup group;
  group.slow_links = {kThree};
  group.append("a");
  group.pass(kIsrCheckInterval);
  group.pause(seconds(20));
  group.pass(kReplicaStallMax / 2);
  REQUIRE(group.role.isr.size() == 3);
  group.pass(kReplicaStallMax);
  REQUIRE(group.role.isr == std::vector{kOne, kTwo});
}

}  // namespace
}  // namespace millrace::broker
