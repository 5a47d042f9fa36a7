#include <fmt/format.h>

#include "tests/support/catch.h"
#include "tests/unit/broker/partition/replica_group.h"

/// The repair of stored records that cannot be read.
namespace millrace::broker {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

const storage::LogConfig kSmallSegments{.segment_bytes = 60};

/// Six records in segments of their own, and a flipped bit in that at `offset` on node 1.
void damage(ReplicaGroup& group, int offset) {
  for (const char value : std::string("abcdef")) {
    group.append(std::string(1, value));
    group.settle();
  }
  group.stop(kOne, false);
  group.start(kOne);  // which makes all of it durable
  group.elect(kOne);
  group.pass(seconds(1));
  const auto file = fmt::format("/d/t-0/{:020}.log", offset);
  REQUIRE(group.disk(kOne).flip_bit(file, group.disk(kOne).size_of(file) - 3, 1));
}

void require_repaired(ReplicaGroup& group) {
  group.append("g");
  group.pass(seconds(15));
  REQUIRE(group.role.isr.size() == 3);
  for (const NodeId node : {kOne, kTwo, kThree}) {
    CAPTURE(node.value());
    REQUIRE(group.values(node) == "abcdefg");
  }
  REQUIRE(group.refused.empty());
}

}  // namespace

TEST_CASE("a leader that cannot read a record copies it from the next leader") {
  for (const int offset : {0, 2, 4}) {
    CAPTURE(offset);
    ReplicaGroup group(3, 2, kSmallSegments);
    damage(group, offset);
    group.fetch(Offset(offset));
    group.settle();
    // Not CORRUPT_MESSAGE, at which consumers give up.
    REQUIRE_SAME_CODE(group.fetched.at(0).error->code, ErrorCode::kStorageError);
    REQUIRE(group.damaged == std::vector{kOne});
    REQUIRE(group.role.leader == kTwo);
    group.fetch(Offset(offset));
    group.settle();
    REQUIRE_FALSE(group.fetched.at(1).error);
    require_repaired(group);
  }
}

TEST_CASE("a corrupt leader stays in the ISR while writes need it, and another replica leads") {
  ReplicaGroup group(3, 2, kSmallSegments);
  damage(group, 2);
  group.stop(kThree, false);
  group.elect(kOne);
  group.lose_disk(kThree);  // node 3 needs the corrupt record too
  group.fetch(Offset(2));
  group.settle();
  REQUIRE_SAME_CODE(group.fetched.at(0).error->code, ErrorCode::kStorageError);
  REQUIRE(group.role.leader == kTwo);
  REQUIRE(group.role.isr.size() == 2);
  group.start(kThree);
  require_repaired(group);
  REQUIRE(group.damaged == std::vector{kOne, kOne});
}

TEST_CASE("a replica whose first segment is missing copies it, and no other replica deletes it") {
  ReplicaGroup group(3, 2, kSmallSegments);
  damage(group, 2);
  group.stop(kOne, false);
  const std::string directory = "/d/t-0/";
  for (const char* suffix : {".log", ".sum", ".index", ".timeindex"}) {
    const auto file = fmt::format("{}{:020}{}", directory, 0, suffix);
    if (group.disk(kOne).size_of(file) > 0) REQUIRE_OK(group.disk(kOne).remove_file(file));
  }
  REQUIRE_OK(group.disk(kOne).sync_directory("/d/t-0"));
  group.role.isr = {kTwo, kThree};  // as the node reports when it starts
  group.elect(kTwo);
  group.start(kOne);
  group.pass(seconds(15));
  REQUIRE(group.role.isr.size() == 3);
  group.elect(kOne);
  group.settle();
  require_repaired(group);
}

TEST_CASE("corruption that blocks a truncation is dropped only after the leader's clean scrub") {
  const bool is_leader_damaged = GENERATE(false, true);
  const std::string file = "/d/t-0/00000000000000000000.log";
  ReplicaGroup group(2, 1);
  for (const char* value : {"a", "b"}) {
    group.append(value);
    group.settle();
  }
  for (const NodeId node : {kOne, kTwo})
    REQUIRE_OK((*group.disk(node).open(file, storage::OpenMode::kRead))->sync());
  const std::uint64_t committed_bytes = group.disk(kOne).size_of(file);
  group.set_connected(kOne, kTwo, false);
  group.append("x", 1);
  group.settle();
  REQUIRE(group.disk(kOne).flip_bit(file, 30, 1));
  if (is_leader_damaged) REQUIRE(group.disk(kTwo).flip_bit(file, committed_bytes - 3, 1));
  group.role.isr = {kTwo};
  group.elect(kTwo);
  group.pass(seconds(2));
  group.append("c");
  group.set_connected(kOne, kTwo, true);
  group.pass(seconds(15));
  if (is_leader_damaged) {
    REQUIRE(group.disk(kOne).size_of(file) > committed_bytes);
    REQUIRE(group.role.isr == std::vector{kTwo});
  } else {
    REQUIRE(group.values(kOne) == "abc");
    REQUIRE(group.role.isr.size() == 2);
  }
}

TEST_CASE("the last in-sync replica keeps serving with corrupt records") {
  ReplicaGroup group(3, 1, kSmallSegments);
  damage(group, 2);
  for (const NodeId node : {kTwo, kThree}) group.stop(node, false);
  group.elect(kOne);
  group.fetch(Offset(2));
  group.fetch(Offset(3));
  const auto token = group.append("x");
  group.settle();
  REQUIRE_SAME_CODE(group.fetched.at(0).error->code, ErrorCode::kCorruptMessage);
  REQUIRE_FALSE(group.fetched.at(1).error);
  REQUIRE(group.is_acked(token));
  REQUIRE(group.damaged.empty());
}

TEST_CASE("a consumer is not idle where a log has lost its end") {
  ReplicaGroup group(1, 1, kSmallSegments);
  damage(group, 5);
  group.stop(kOne, false);
  group.start(kOne);
  group.elect(kOne);
  for (const Offset offset : {Offset(4), Offset(5)}) {
    group.fetch(offset);
    group.settle();
  }
  INFO(group.partition(kOne).describe());
  REQUIRE_FALSE(group.fetched.at(0).error);
  REQUIRE_FALSE(group.fetched.at(0).records.empty());
  REQUIRE(group.fetched.at(0).idle_offset == kNoOffset);
  REQUIRE_SAME_CODE(group.fetched.at(1).error->code, ErrorCode::kStorageError);
}

TEST_CASE("a follower that cannot read a record copies it from the leader, which stays") {
  ReplicaGroup group(3, 2, kSmallSegments);
  damage(group, 2);
  group.elect(kTwo);
  group.settle();
  group.fetch(Offset(2), kOne);
  group.settle();
  REQUIRE(group.damaged == std::vector{kOne});
  REQUIRE(group.role.leader == kTwo);
  require_repaired(group);
}

}  // namespace millrace::broker
