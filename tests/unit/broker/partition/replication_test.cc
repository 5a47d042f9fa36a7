#include "broker/limits.h"
#include "proto/kafka/records/batch_builder.h"
#include "tests/support/catch.h"
#include "tests/unit/broker/partition/replica_group.h"

namespace millrace::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

void require_same(ReplicaGroup& group, const std::string& values) {
  for (const NodeId node : {kOne, kTwo, kThree}) {
    INFO("node " << node.value() << "\n" << group.partition(node).describe());
    REQUIRE(group.values(node) == values);
  }
}

TEST_CASE("an acknowledged record is durable on every in-sync replica") {
  ReplicaGroup group;
  const auto token = group.append("a");
  group.settle();
  REQUIRE(group.is_acked(token));
  require_same(group, "a");
  for (const NodeId node : {kOne, kTwo, kThree})
    REQUIRE(group.replica(node).log->durable_end() == Offset(1));
}

TEST_CASE("acks=all waits for an in-sync replica whose disk is slow, acks=1 does not") {
  ReplicaGroup group;
  group.slow_disks.insert(kThree);
  const auto all = group.append("a");
  const auto one = group.append("b", 1);
  group.settle();
  REQUIRE_FALSE(group.answers.contains(all));
  REQUIRE(group.is_acked(one));
  REQUIRE(group.replica(kOne).high_watermark == Offset(0));
  group.slow_disks.clear();
  group.settle();
  REQUIRE(group.is_acked(all));
}

TEST_CASE("a replica that stalls leaves the ISR, and joins again when it has caught up") {
  ReplicaGroup group;
  group.slow_disks.insert(kThree);
  const auto token = group.append("a");
  group.pass(milliseconds(2000));
  REQUIRE(group.role.isr == std::vector<NodeId>{kOne, kTwo});
  REQUIRE(group.is_acked(token));
  group.slow_disks.clear();
  group.pass(seconds(1));
  REQUIRE(group.role.isr.size() == 2);  // it has to keep up for a while
  group.pass(seconds(11));
  REQUIRE(group.role.isr.size() == 3);
  require_same(group, "a");
}

TEST_CASE("a follower that is always one record behind joins the ISR") {
  ReplicaGroup group;
  group.slow_disks.insert(kThree);
  group.append("a");
  group.pass(seconds(2));
  REQUIRE(group.role.isr.size() == 2);
  group.slow_disks.clear();
  // At each ISR check, the other two replicas have a record that is still on its way to the third.
  const auto append_ahead_of_follower = [&] {
    group.slow_links.clear();
    group.settle();
    group.slow_links.insert(kThree);
    const auto token = group.append("b");
    group.settle();
    group.pass(milliseconds(50));
    return token;
  };
  std::uint64_t token = 0;
  int appends = 0;
  do {
    token = append_ahead_of_follower();
    REQUIRE(++appends < 100);
  } while (group.is_acked(token));
  REQUIRE(appends >= kKeepUpTime / milliseconds(50));

  SECTION("it joins") {
    for (int i = 0; i < 5; ++i) append_ahead_of_follower();
    REQUIRE(group.role.isr.size() == 3);
  }
  SECTION("its stream is lost") {
    group.set_connected(kOne, kThree, false);
    group.pass(kIsrCheckInterval);
    REQUIRE(group.role.isr.size() == 2);
  }
  REQUIRE(group.is_acked(token));
}

TEST_CASE("below min.insync.replicas nothing is stored for acks=all") {
  ReplicaGroup group;
  group.stop(kTwo, false);
  group.stop(kThree, false);
  group.elect(kOne);
  const auto token = group.append("a");
  group.settle();
  REQUIRE_SAME_CODE(group.answers.at(token).error->code, ErrorCode::kNotEnoughReplicas);
  REQUIRE(group.answers.at(token).error->message.find("node 2, 3") != std::string::npos);
  REQUIRE(group.values(kOne).empty());
}

TEST_CASE("acks=all waits until enough replicas are in sync again, or until its timeout") {
  ReplicaGroup group;
  group.slow_disks = {kTwo, kThree};
  const auto token = group.append("a");
  group.settle();
  group.role.isr = {kOne};
  group.accepts_isr = false;
  group.role.partition_epoch = PartitionEpoch(7);
  group.publish();
  group.pass(seconds(1));
  REQUIRE_FALSE(group.answers.contains(token));
  SECTION("in sync again") {
    group.accepts_isr = true;
    group.slow_disks.clear();
    group.pass(seconds(1));
    REQUIRE(group.is_acked(token));
  }
  SECTION("never") {
    group.pass(seconds(29));
    REQUIRE_SAME_CODE(group.answers.at(token).error->code, ErrorCode::kTimedOut);
  }
}

TEST_CASE("a new leader has all that was acknowledged, and the old one truncates the rest") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  group.set_connected(kOne, kTwo, false);
  group.set_connected(kOne, kThree, false);
  const auto lost = group.append("x");
  group.settle();
  group.role.isr = {kTwo, kThree};
  group.elect(kTwo);
  group.settle();
  REQUIRE(group.answers.at(lost).error);
  const auto kept = group.append("b");
  group.settle();
  REQUIRE(group.is_acked(kept));
  group.set_connected(kOne, kTwo, true);
  group.set_connected(kOne, kThree, true);
  group.pass(milliseconds(500));
  require_same(group, "ab");
  REQUIRE(group.role.isr.size() == 3);
}

TEST_CASE("two quick changes of leader leave one history") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  group.set_connected(kOne, kTwo, false);
  group.set_connected(kOne, kThree, false);
  group.append("x");
  group.settle();
  group.set_connected(kTwo, kThree, false);
  group.elect(kTwo);
  group.append("y");
  group.settle();
  group.elect(kThree);
  group.append("z");
  for (const auto& [a, b] : {std::pair(kOne, kTwo), {kOne, kThree}, {kTwo, kThree}})
    group.set_connected(a, b, true);
  group.pass(milliseconds(500));
  require_same(group, "az");
}

TEST_CASE("a power cut of all nodes keeps what was acknowledged") {
  ReplicaGroup group;
  std::string acked;
  for (const char value : std::string("abcdef")) {
    const auto token = group.append(std::string(1, value));
    group.settle();
    REQUIRE(group.is_acked(token));
    acked += value;
  }
  group.append("x");
  for (const NodeId node : {kOne, kTwo, kThree}) group.stop(node, true);
  for (const NodeId node : {kOne, kTwo, kThree}) group.start(node);
  group.elect(kThree);
  group.settle();
  group.append("g");
  group.pass(milliseconds(500));
  require_same(group, acked + "g");
}

TEST_CASE("the old log end of a replica that returns with an empty disk does not count") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  group.stop(kThree, false);
  group.lose_disk(kThree);
  group.set_connected(kTwo, kThree, false);
  group.start(kThree);
  std::erase(group.role.isr, kThree);
  group.role.partition_epoch = PartitionEpoch(7);
  group.publish();
  group.pass(milliseconds(500));
  REQUIRE(group.values(kThree) == "a");
  REQUIRE(group.role.isr.size() == 3);
}

TEST_CASE("a follower behind the leader's log start resets its log to that offset") {
  ReplicaGroup group;
  group.append("a");
  group.settle();
  group.stop(kThree, false);
  group.elect(kOne);
  for (const char* value : {"b", "c", "d"}) group.append(value);
  group.settle();
  group.delete_records(Offset(3));
  group.settle();
  group.start(kThree);
  group.pass(milliseconds(500));
  REQUIRE(group.replica(kThree).log->log_start() == Offset(3));
  require_same(group, "d");
}

TEST_CASE("a follower resets its log to the whole batch that holds the leader's log start") {
  ReplicaGroup group;
  group.append("a", -1, 10);
  group.append("b", -1, 10);
  group.settle();
  group.delete_records(Offset(5));
  group.settle();
  group.stop(kThree, false);
  group.lose_disk(kThree);
  group.start(kThree);
  std::erase(group.role.isr, kThree);
  group.role.partition_epoch = PartitionEpoch(7);
  group.publish();
  group.pass(milliseconds(500));
  REQUIRE(group.values(kThree) == "ab");
  REQUIRE(group.replica(kThree).log->log_start() == Offset(5));
  REQUIRE(group.role.isr.size() == 3);
  REQUIRE(group.refused.empty());
}

TEST_CASE("a follower's log starts where its leader's does") {
  ReplicaGroup group;
  for (const char* value : {"a", "b", "c"}) group.append(value);
  group.settle();
  group.delete_records(Offset(2));
  group.pass(milliseconds(100));
  for (const NodeId node : {kTwo, kThree})
    REQUIRE(group.replica(node).log->log_start() == Offset(2));
}

TEST_CASE("records count as deleted when no replica that may lead has them") {
  ReplicaGroup group;
  for (const char* value : {"a", "b", "c"}) group.append(value);
  group.settle();
  group.slow_links = {kThree};
  const auto token = group.delete_records(Offset(2));
  group.settle();
  REQUIRE(group.replica(kTwo).log->log_start() == Offset(2));
  REQUIRE_FALSE(group.deletions.contains(token));
  SECTION("the follower receives the new log start") {
    group.slow_links.clear();
    group.settle();
    REQUIRE_FALSE(group.deletions.at(token).error);
    REQUIRE(group.deletions.at(token).log_start == Offset(2));
    REQUIRE(group.replica(kThree).log->log_start() == Offset(2));
  }
  SECTION("the follower is down, and may not lead before it has caught up") {
    group.stop(kThree, false);
    group.elect(kOne);
    group.settle();
    REQUIRE_FALSE(group.deletions.at(token).error);
  }
  SECTION("the follower is down, and is still eligible to lead") {
    group.stop(kThree, false);
    group.role.elr = {kThree};
    group.elect(kOne);
    group.pass(seconds(30));
    REQUIRE_SAME_CODE(group.deletions.at(token).error.value().code, ErrorCode::kTimedOut);
  }
  SECTION("the follower does not receive the new log start in time") {
    group.pass(seconds(30));
    REQUIRE_SAME_CODE(group.deletions.at(token).error->code, ErrorCode::kTimedOut);
  }
  SECTION("the follower runs a release that does not report its log start") {
    group.slow_links.clear();
    group.on_message = [](NodeId, NodeId, ReplicaMessage& message) {
      if (auto* ask = std::get_if<AttachRequest>(&message)) ask->reports_log_start = false;
      if (auto* ack = std::get_if<ReplicaAck>(&message)) ack->log_start = kNoOffset;
      return true;
    };
    group.set_connected(kOne, kThree, false);
    group.set_connected(kOne, kThree, true);
    group.pass(milliseconds(100));
    REQUIRE_FALSE(group.deletions.at(token).error);
  }
}

TEST_CASE("a follower deletes no record before it is durable") {
  ReplicaGroup group;
  group.slow_disks.insert(kThree);
  for (const char* value : {"a", "b", "c"}) group.append(value);
  group.pass(milliseconds(2000));  // the others continue without this follower
  group.delete_records(Offset(2));
  group.pass(milliseconds(100));
  REQUIRE(group.replica(kTwo).log->log_start() == Offset(2));
  REQUIRE(group.replica(kThree).log->log_start() == Offset(0));
  REQUIRE(group.replica(kThree).log->durable_end() == Offset(0));
  group.slow_disks.clear();
  group.pass(milliseconds(100));
  REQUIRE(group.replica(kThree).log->log_start() == Offset(2));
}

TEST_CASE("a follower compacts only what is committed") {
  ReplicaGroup group(3, 2, {.segment_bytes = 100, .compacts = true, .min_dirty_ratio = 0.01});
  for (const char* value : {"a", "b", "c"}) group.append(value);
  group.settle();
  group.pass(milliseconds(100));
  group.slow_disks.insert(kThree);
  for (const char* value : {"d", "e", "f"}) group.append(value);
  group.settle();
  group.stop(kTwo, false);
  group.start(kTwo);  // all its segments are complete on the disk now
  group.pass(milliseconds(100));
  Partition& follower = group.partition(kTwo);
  REQUIRE(follower.replica().log->log_end() == Offset(6));
  REQUIRE(follower.replica().high_watermark.value() == 3);
  const Now later{MonotonicTime(seconds(2'000)), TimestampMs(1'700'000'999'000)};
  REQUIRE(follower.compaction().find_due(later).segments == 3);
}

TEST_CASE("a follower copies a compacted log again if it would lose a committed marker") {
  const auto [compacts, is_committed, copied_from] =
      GENERATE(table<bool, bool, int>({{true, true, 0}, {true, false, 1}, {false, true, 1}}));
  ReplicaGroup group(3, 2, {.compacts = compacts});
  const kafka::TransactionMarker marker{{ProducerId(7), ProducerEpoch(0)}, true, LeaderEpoch(0)};
  kafka::BatchBuilder builder({.producer_id = marker.producer.id,
                               .producer_epoch = marker.producer.epoch,
                               .base_sequence = Sequence(0),
                               .transactional = true});
  builder.add(TimestampMs(1'700'000'000'000), as_bytes("k"), as_bytes("a"));
  group.append_batch(kOne, builder.build());
  group.pass(milliseconds(100));
  group.set_connected(kOne, kThree, false);
  group.set_connected(kTwo, kThree, false);
  if (is_committed) {
    group.role.isr = {kOne, kTwo};
    group.elect(kOne);
  }
  group.append_batch(kOne, kafka::build_marker(marker, TimestampMs(1'700'000'000'000)), -1,
                     {.marker = WriteMarker{marker}});
  group.pass(milliseconds(100));
  REQUIRE(group.replica(kTwo).log->log_end() == Offset(2));
  REQUIRE(group.replica(kTwo).high_watermark == Offset(is_committed ? 2 : 1));

  std::optional<Offset> first_copied;
  group.on_message = [&](NodeId from, NodeId to, ReplicaMessage& message) {
    const auto* const data = std::get_if<ReplicaData>(&message);
    if (data != nullptr && from == kThree && to == kTwo && !first_copied) first_copied = data->from;
    return true;
  };
  group.role.isr = {kThree};
  group.elect(kThree);
  group.set_connected(kTwo, kThree, true);
  group.pass(milliseconds(500));
  REQUIRE(first_copied == Offset(copied_from));
  REQUIRE(group.replica(kTwo).log->log_end() == Offset(1));
}

TEST_CASE("a leader that names a wrong end costs a follower nothing that is committed") {
  ReplicaGroup group;
  for (const char* value : {"a", "b"}) group.append(value);
  group.settle();
  group.pass(milliseconds(100));
  group.on_message = [](NodeId, NodeId to, ReplicaMessage& message) {
    if (auto* answer = std::get_if<AttachResponse>(&message); answer != nullptr && to == kThree)
      *answer = {answer->id, answer->leader_epoch, answer->session, AttachOutcome::kDiverged,
                 Offset(0),  LeaderEpoch(1)};
    return true;
  };
  group.set_connected(kOne, kThree, false);
  group.set_connected(kOne, kThree, true);
  group.pass(milliseconds(500));
  REQUIRE(group.values(kThree) == "ab");
  REQUIRE_FALSE(group.refused.empty());
}

TEST_CASE("data that was corrupted in transit is not appended") {
  ReplicaGroup group;
  group.on_message = [](NodeId, NodeId to, ReplicaMessage& message) {
    if (auto* data = std::get_if<ReplicaData>(&message);
        data != nullptr && to == kThree && !data->batches.empty())
      data->checksum ^= 1;
    return true;
  };
  const auto token = group.append("a");
  group.settle();
  REQUIRE(group.values(kThree).empty());
  REQUIRE_FALSE(group.answers.contains(token));
  group.on_message = [](NodeId, NodeId, ReplicaMessage&) { return true; };
  group.pass(milliseconds(1200));
  REQUIRE(group.is_acked(token));
}

TEST_CASE("only a follower with consumers gets a new high watermark at once") {
  ReplicaGroup group;
  group.pass(seconds(1));
  group.fetch(Offset(0), kTwo);
  group.append("a");
  group.settle();
  REQUIRE(group.replica(kTwo).high_watermark == Offset(1));
  REQUIRE(group.replica(kThree).high_watermark == Offset(0));
  group.pass(2 * kHighWatermarkDelay);
  REQUIRE(group.replica(kThree).high_watermark == Offset(1));
  group.pass(kFollowerConsumerTime);
  group.append("b");
  group.settle();
  REQUIRE(group.replica(kTwo).high_watermark == Offset(1));
}

TEST_CASE("the high watermark of a busy partition travels only with its records") {
  ReplicaGroup group;
  group.pass(seconds(1));
  int messages = 0;
  group.on_message = [&](NodeId, NodeId to, ReplicaMessage&) {
    messages += to == kTwo ? 1 : 0;
    return true;
  };
  for (int i = 0; i < 10; ++i) {
    group.append("a");
    group.pass(kHighWatermarkDelay / 2);
  }
  REQUIRE(messages == 10);
}

}  // namespace
}  // namespace millrace::broker
