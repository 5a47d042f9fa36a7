#include "controller/metadata/subjects/mirrors.h"

#include <string>
#include <vector>

#include "tests/unit/controller/ops/three_brokers.h"

namespace millrace::controller {
namespace {

using Action = AlterMirror::Action;
using ReportKind = MirrorReport::Kind;

/// Mirror "old" has topic "a" with two partitions, and topic "b" with one.
struct MirrorOnThreeBrokers : ThreeBrokers {
  MirrorOnThreeBrokers() : ThreeBrokers({}, 1, 2, kMirrorsVersion) {
    REQUIRE(!create("old").error);
    sync(2);
  }

  CommandResult create(const std::string& name, const std::string& source = "source") {
    return run(AlterMirror{name, Action::kCreate, source, {{".*"}}});
  }
  void sync(std::int32_t partitions_of_a) {
    REQUIRE(
        !run(SyncMirror{"old", TimestampMs(1), {{"a", {}, partitions_of_a}, {"b", {}, 1}}}).error);
  }
  CommandResult alter(Action action, std::vector<std::string> topics = {}) {
    return run(AlterMirror{.name = "old", .action = action, .topics = std::move(topics)});
  }

  [[nodiscard]] const Topic& topic(const std::string& name) const {
    return *controller.committed()->topic(name);
  }
  [[nodiscard]] const MirroredTopic& mirrored(const std::string& name) const {
    return topic(name).mirrored.value();
  }
  /// Returns the report that the current leader would send for the current promotion.
  [[nodiscard]] MirrorReport report_of(const std::string& name, std::int32_t index,
                                       ReportKind kind = ReportKind::kSealed) const {
    const Topic& found = topic(name);
    return {{found.id, PartitionIndex(index)},
            found.partitions[static_cast<std::size_t>(index)].leader_epoch,
            kind,
            mirrored(name).attempt,
            Offset(10)};
  }
  void report(const std::vector<MirrorReport>& reports) {
    REQUIRE(!run(ReportMirroredPartitions{reports}).error);
  }
  [[nodiscard]] std::string states() const {
    return std::string(name_of(mirrored("a").state)) + " " +
           std::string(name_of(mirrored("b").state));
  }
};

TEST_CASE("mirrors: a mirror needs the version, a new and valid name, and another cluster") {
  ThreeBrokers old_version;
  require_refused(old_version.run(AlterMirror{"old", Action::kCreate, "source", {{".*"}}}),
                  ErrorCode::kUnsupportedVersion, "millrace.version 4");
  MirrorOnThreeBrokers cluster;
  require_refused(cluster.create("old"), ErrorCode::kAlreadyExists, "millrace mirror alter");
  require_refused(cluster.create("self", kCluster.to_string()), ErrorCode::kInvalidRequest,
                  "id of this cluster");
  for (const std::string& name :
       {std::string(), std::string("../old"), std::string(kMirrorNameBytesMax + 1, 'm')})
    require_refused(cluster.create(name), ErrorCode::kInvalidRequest, "name");
  for (std::size_t i = 1; i < kMirrorsMax; ++i)
    REQUIRE(!cluster.create("m" + std::to_string(i)).error);
  require_refused(cluster.create("last"), ErrorCode::kPolicyViolation, "at most 32 mirrors");
}

TEST_CASE("mirrors: the last seal makes all topics of a promotion writable in one entry") {
  MirrorOnThreeBrokers cluster;
  REQUIRE(!cluster.alter(Action::kPromote).error);
  cluster.report({cluster.report_of("a", 0), cluster.report_of("b", 0)});
  REQUIRE(cluster.states() == "promoting promoting");
  const int entries = cluster.entries;
  cluster.report({cluster.report_of("a", 1)});
  REQUIRE(cluster.states() == "promoted promoted");
  REQUIRE(cluster.entries == entries + 1);
  REQUIRE(cluster.mirrored("a").partitions.at(1).sealed_end == Offset(10));
}

TEST_CASE("mirrors: in a forced promotion no topic waits for another, and nothing cancels it") {
  MirrorOnThreeBrokers cluster;
  REQUIRE(!cluster.alter(Action::kForcePromotion).error);
  cluster.report({cluster.report_of("b", 0), cluster.report_of("a", 0, ReportKind::kSourceGrew)});
  REQUIRE(!cluster.alter(Action::kCancelPromotion).error);
  REQUIRE(!cluster.alter(Action::kPause).error);
  REQUIRE(cluster.states() == "forcing promoted");
}

TEST_CASE("mirrors: the first seal of a forced promotion says where the copies end") {
  MirrorOnThreeBrokers cluster;
  REQUIRE(!cluster.alter(Action::kForcePromotion).error);
  cluster.report({cluster.report_of("a", 0)});
  cluster.beat(cluster.topic("a").partitions[0].leader.value(), true);
  MirrorReport after_marker = cluster.report_of("a", 0);
  after_marker.end = Offset(11);
  cluster.report({after_marker, cluster.report_of("a", 1)});
  REQUIRE(cluster.states() == "promoted forcing");
  REQUIRE(cluster.mirrored("a").partitions.at(0).sealed_end == Offset(10));
}

TEST_CASE("mirrors: a seal of an earlier promotion or leader epoch does not count") {
  MirrorOnThreeBrokers cluster;
  REQUIRE(!cluster.alter(Action::kPromote, {"a"}).error);
  const MirrorReport earlier = cluster.report_of("a", 0);
  cluster.report({earlier});
  SECTION("another promotion") {
    REQUIRE(!cluster.alter(Action::kPromote, {"a"}).error);
  }
  SECTION("another leader") {
    cluster.beat(cluster.topic("a").partitions[0].leader.value(), true);
    REQUIRE(cluster.topic("a").partitions[0].leader_epoch > earlier.leader_epoch);
  }
  cluster.report({earlier, cluster.report_of("a", 1)});
  REQUIRE(cluster.states() == "promoting copying");
  cluster.report({cluster.report_of("a", 0)});
  REQUIRE(cluster.states() == "promoted copying");
}

TEST_CASE(
    "mirrors: a pause, and a topic that grows, fails or is deleted, cancel the whole promotion") {
  MirrorOnThreeBrokers cluster;
  REQUIRE(!cluster.alter(Action::kPromote).error);
  cluster.report({cluster.report_of("b", 0)});
  std::string reason;
  SECTION("a pause") {
    REQUIRE(!cluster.alter(Action::kPause).error);
    require_refused(cluster.alter(Action::kPromote), ErrorCode::kPolicyViolation, "is paused");
    reason = "a command has cancelled it";
  }
  SECTION("a new partition") {
    cluster.sync(3);
    REQUIRE(cluster.mirrored("a").partitions.size() == 3);
    reason = "the source has added partitions to 'a'";
  }
  SECTION("a deleted topic") {
    REQUIRE(!cluster.run(DeleteTopics{{{"a", {}}}}).items.at(0).error);
    reason = "topic 'a' was deleted here";
  }
  SECTION("a failed topic") {
    cluster.report({cluster.report_of("a", 0, ReportKind::kFailed)});
    REQUIRE(cluster.mirrored("a").state == MirrorState::kFailed);
    reason = "topic 'a' has failed";
  }
  REQUIRE(cluster.mirrored("b").state == MirrorState::kCopying);
  REQUIRE(cluster.mirrored("b").reason == reason);
  REQUIRE(cluster.mirrored("b").partitions.at(0).sealed_end == kNoOffset);
}

TEST_CASE("mirrors: a promotion cannot name a local topic") {
  MirrorOnThreeBrokers cluster;
  require_refused(cluster.alter(Action::kForcePromotion, {"a", "t"}),
                  ErrorCode::kUnknownTopicOrPartition, "has no topic 't'");
  REQUIRE(cluster.states() == "copying copying");
}

}  // namespace
}  // namespace millrace::controller
