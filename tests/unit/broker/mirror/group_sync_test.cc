#include "broker/mirror/group_sync.h"

#include "tests/unit/broker/mirror/mirror_fixture.h"

namespace millrace::broker {
namespace {

/// The group has read 4 of the 10 records of "t" at the source.
struct MirroredGroupFixture : MirrorFixture {
  MirroredGroupFixture() {
    at_source().append({10});
    group.offsets[{"t", 0}] = Offset(4);

    source.groups["other"] = group;
    request.group_patterns = {"read.*"};
  }
  /// Returns the state of the group after two whole rounds.
  std::string sync() {
    pass(3 * kGroupSyncInterval + std::chrono::seconds(2));
    REQUIRE(status().groups.size() == 1);
    return status().groups.at(0).state;
  }
  kafka::OffsetFetchResponse::OffsetFetchResponsePartition copied() {
    kafka::OffsetFetchRequest fetch;
    fetch.group_id = kGroup;
    fetch.topics = {{"t", {PartitionIndex(0)}, {}}};
    return broker.ask<kafka::OffsetFetchResponse>(7, fetch).topics.at(0).partitions.at(0);
  }

  void commit_here(std::int64_t offset) {
    kafka::OffsetCommitRequest commit;
    commit.group_id = kGroup;
    commit.topics = {{"t", {}, {{PartitionIndex(0), Offset(offset), kNoLeaderEpoch, "", {}}}, {}}};
    broker.ask<kafka::OffsetCommitResponse>(kCommitVersion, commit);
  }

  sim::ScriptedSource::Group& group = source.groups[kGroup];
};

TEST_CASE("mirror: offsets follow the source, also backwards and across a restart") {
  MirroredGroupFixture f;
  f.source.is_old = GENERATE(false, true);
  f.create();
  REQUIRE(f.sync() == "equal");
  REQUIRE(f.copied().committed_offset == Offset(4));
  REQUIRE(f.copied().committed_leader_epoch == kNoLeaderEpoch);
  REQUIRE(f.copied().metadata == "of the source");
  f.broker.restart(true);
  f.group.offsets[{"t", 0}] = Offset(2);
  REQUIRE(f.sync() == "equal");
  REQUIRE(f.copied().committed_offset == Offset(2));
}

TEST_CASE("mirror: a group is active while it has members or a transaction at the source") {
  MirroredGroupFixture f;
  (GENERATE(false, true) ? f.group.has_members : f.group.has_open_transaction) = true;
  f.create();
  REQUIRE(f.sync() == "active");
  REQUIRE(f.copied().committed_offset == Offset(4));
}

TEST_CASE("mirror: a group without members is active while its offsets change") {
  MirroredGroupFixture f;
  f.create();
  for (std::int64_t offset = 0; offset < 10; ++offset) {
    f.group.offsets[{"t", 0}] = Offset(offset);
    f.pass(std::chrono::seconds(2));
  }
  REQUIRE(f.status().groups.at(0).state == "active");
  REQUIRE(f.sync() == "equal");
}

TEST_CASE("mirror: offsets in a recreated topic do not replace those of the copy") {
  MirroredGroupFixture f;
  f.create();
  f.sync();
  f.source.create_topic("t");
  f.group.offsets[{"t", 0}] = Offset(0);
  f.pass(2 * kGroupSyncInterval);
  f.run(MirrorAction::kForcePromotion);
  f.source.is_old = true;
  f.broker.restart(false);
  f.pass(2 * kGroupSyncInterval);
  REQUIRE(f.copied().committed_offset == Offset(4));
}

TEST_CASE("mirror: a copied offset never passes the copied records") {
  MirroredGroupFixture f;
  f.at_source().append({5});
  f.at_source().uncommitted = 5;
  f.group.offsets[{"t", 0}] = Offset(13);
  f.create();
  REQUIRE(f.sync() == "behind");
  REQUIRE(f.copied().committed_offset == Offset(10));
  f.run(MirrorAction::kForcePromotion);
  REQUIRE(f.produce({.records = 20}).error_code == kOk);
  REQUIRE(f.sync() == "behind");
  REQUIRE(f.copied().committed_offset == Offset(10));
}

TEST_CASE("mirror: offsets are not copied into a group that has moved here") {
  MirroredGroupFixture f;
  f.create();
  f.sync();
  SECTION("it has committed here") {
    f.commit_here(4);
    f.broker.restart(true);
    REQUIRE(f.sync() == "moved");
  }
  SECTION("it has a member here") {
    Member member(f.broker);
    enter(f, member);
    f.group.offsets[{"t", 0}] = Offset(9);
    f.pass(kGroupSyncInterval + std::chrono::seconds(2));
    REQUIRE(f.status().groups.at(0).state == "moved");
  }
  REQUIRE(f.copied().committed_offset == Offset(4));
}

TEST_CASE(
    "mirror: a copy passes a commit only if the group goes on at the source before the promotion") {
  const auto [here, there, is_promoted, state, offset] =
      GENERATE(table<int, int, bool, std::string, int>({{5, 9, false, "equal", 9},
                                                        {8, 6, false, "diverged", 8},
                                                        {1, 4, false, "diverged", 1},
                                                        {5, 9, true, "diverged", 5}}));
  MirroredGroupFixture f;
  f.create();
  f.sync();
  if (is_promoted) f.promote();
  f.commit_here(here);
  f.group.offsets[{"t", 0}] = Offset(there);
  REQUIRE(f.sync() == state);
  f.run(MirrorAction::kPauseAcls);
  REQUIRE(f.sync() == state);
  REQUIRE(f.copied().committed_offset == Offset(offset));
}

TEST_CASE("mirror: a group stays diverged while its offset in another topic is copied") {
  MirroredGroupFixture f;
  f.source.create_topic("t2");
  f.source.partition("t2").append({10});
  f.create();
  f.sync();
  f.commit_here(8);
  for (std::int64_t offset = 0; offset < 10; ++offset) {
    f.group.offsets[{"t2", 0}] = Offset(offset);
    f.pass(std::chrono::seconds(2));
  }
  REQUIRE(f.status().groups.at(0).state == "diverged");
}

TEST_CASE("mirror: on a nearly full disk a complete copy is promoted") {
  constexpr std::uint64_t kCapacity = 1 << 30;
  MirroredGroupFixture f;
  f.create();
  f.sync();
  f.broker.disk().set_capacity(kCapacity);
  f.broker.disk().set_capacity(kCapacity - f.broker.disk().space("/data").value().free_bytes +
                               30'000);
  f.pass(std::chrono::seconds(3));
  REQUIRE(has_text(f.partition().problem, "nearly full"));
  f.promote();
  REQUIRE(f.topic().state == "promoted");
}

}  // namespace
}  // namespace millrace::broker
