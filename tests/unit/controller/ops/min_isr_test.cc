#include "controller/ops/min_isr.h"

#include "controller/metadata/codec.h"
#include "tests/unit/controller/ops/three_brokers.h"

/// min.insync.replicas, from the settings to the partitions.
namespace millrace::controller {
namespace {

constexpr const char* kMinIsr = "min.insync.replicas";

/// Alters the cluster's setting if `topic` is empty. Without a value the setting is deleted.
AlterConfig min_isr(std::string topic, std::optional<std::string> value) {
  const auto operation = value ? ConfigOperation::kSet : ConfigOperation::kDelete;
  const auto resource = topic.empty() ? ConfigResource::kBroker : ConfigResource::kTopic;
  return {resource, std::move(topic), {{kMinIsr, operation, std::move(value)}}};
}

void alter(ThreeBrokers& f, std::vector<AlterConfig> resources) {
  for (const auto& item : f.run(AlterConfigs{std::move(resources)}).items) REQUIRE(!item.error);
}

ItemResult create(ThreeBrokers& f, std::string name, std::int16_t factor,
                  std::optional<std::string> min_isr = std::nullopt) {
  NewTopic topic;
  topic.name = std::move(name);
  topic.replication_factor = factor;
  if (min_isr) topic.configs = {{kMinIsr, std::move(min_isr)}};
  return f.run(CreateTopics{{std::move(topic)}}).items.at(0);
}

std::int32_t in_force(const ThreeBrokers& f, const char* name) {
  return f.controller.committed()->topic(name)->partitions.back().min_isr;
}

}  // namespace

TEST_CASE("a topic's own value is in force in all partitions at once") {
  ThreeBrokers f({}, 3, 2);
  f.pass(kSession, {1});
  REQUIRE(f.state(0).isr == nodes({1}));
  REQUIRE(f.state(0).elr == nodes({2, 3}));
  f.entries = 0;
  const auto epoch = f.state(0).partition_epoch;
  alter(f, {min_isr("t", "1")});
  REQUIRE(f.entries == 1);
  for (std::int32_t i = 0; i < 3; ++i) {
    REQUIRE(f.state(i).min_isr == 1);
    REQUIRE(f.state(i).isr == nodes({1}));
    REQUIRE(f.state(i).elr.empty());  // 1 commits alone from now on
  }
  REQUIRE(f.state(0).partition_epoch > epoch);
  alter(f, {min_isr("t", "4")});
  REQUIRE(f.state(0).min_isr == 3);
  REQUIRE(f.state(0).elr.empty());
  alter(f, {min_isr("t", std::nullopt)});
  REQUIRE(f.state(0).min_isr == 2);  // the default for three replicas
}

TEST_CASE("topics without a value of their own follow the cluster's at once") {
  ThreeBrokers f({}, 3, 2);
  REQUIRE(!create(f, "own", 3, "1").error);
  REQUIRE(!create(f, "two", 2).error);
  const auto are = [&](std::int32_t t, std::int32_t own, std::int32_t two) {
    REQUIRE(f.state(2).min_isr == t);
    REQUIRE(in_force(f, "own") == own);
    REQUIRE(in_force(f, "two") == two);
  };
  f.entries = 0;
  alter(f, {min_isr("", "3")});
  REQUIRE(f.entries == 1);
  are(3, 1, 2);
  alter(f, {min_isr("own", std::nullopt)});
  are(3, 3, 2);
  alter(f, {min_isr("", "1")});
  are(1, 1, 1);
  REQUIRE(!f.run(AlterConfigs{{min_isr("", "2")}, false, true}).items[0].error);
  are(1, 1, 1);  // it was only checked
  alter(f, {min_isr("", std::nullopt)});
  are(2, 2, 1);
}

TEST_CASE("values of topic and cluster that one command alters are in force together") {
  for (const bool cluster_first : {true, false}) {
    ThreeBrokers f({}, 1, 2);
    std::vector<AlterConfig> both{min_isr("", "3"), min_isr("t", "1")};
    if (!cluster_first) std::swap(both[0], both[1]);
    alter(f, both);
    REQUIRE(f.state(0).min_isr == 1);
    REQUIRE(f.state(0).partition_epoch == PartitionEpoch(1));
  }
}

TEST_CASE("other settings leave partitions alone") {
  ThreeBrokers f({}, 1, 2);
  const ConfigChange retention{"retention.ms", ConfigOperation::kSet, "3"};
  const ConfigChange partitions{"num.partitions", ConfigOperation::kSet, "3"};
  alter(f,
        {{ConfigResource::kTopic, "t", {retention}}, {ConfigResource::kBroker, "", {partitions}}});
  REQUIRE(f.state(0).partition_epoch == PartitionEpoch(0));
}

TEST_CASE("partitions follow what the nodes were started with, too") {
  Settings settings;
  REQUIRE_OK(settings.set(kMinIsr, "3"));
  Controller next(ThreeBrokers::image(2, 2), settings, Random(1));
  const MonotonicTime now{std::chrono::seconds(9)};
  next.become_active(now);
  REQUIRE(next.tick(now).append->size() == 2);
  REQUIRE(next.speculative()->partition(partition(1))->min_isr == 3);

  // The cluster's dynamic setting takes precedence, whichever node is the active controller.
  Controller altered(ThreeBrokers::image(2, 1), settings, Random(1));
  altered.become_active(now);
  REQUIRE(!altered.tick(now).append);
}

TEST_CASE("replicas that a partition without a leader waits for stay eligible") {
  ThreeBrokers f({}, 1, 2);
  f.pass(kSession, {1});
  f.pass(kSession, {});
  REQUIRE(f.state(0).leader == kNoNode);
  REQUIRE(f.state(0).elr == nodes({2, 3}));
  alter(f, {min_isr("", "1")});
  REQUIRE(f.state(0).elr == nodes({2, 3}));
  f.restart(2, 1);
  REQUIRE(f.state(0).leader == NodeId(2));
  REQUIRE(f.state(0).min_isr == 2);
  f.pass(std::chrono::seconds(6), {2});
  REQUIRE(f.state(0).min_isr == 1);
}

TEST_CASE("a change of more partitions than fit into one entry continues in the next") {
  const auto many = static_cast<std::int32_t>(kMinIsrChangesMax) + 1;
  auto image = ThreeBrokers::image(many, 2);
  Settings settings;
  REQUIRE_OK(settings.set(kMinIsr, "1"));
  for (const std::size_t expected : {kMinIsrChangesMax, std::size_t{1}, std::size_t{0}}) {
    const auto records = update_min_isr(settings, *image);
    REQUIRE(records.size() == expected);
    REQUIRE(encode(records).size() < (std::size_t{32} << 20));
    image = apply_records(*image, records).value();
  }
}

TEST_CASE("new topics and added partitions get min.insync.replicas") {
  ThreeBrokers f({}, 3, 2);
  REQUIRE(create(f, "default", -1).replication_factor == 3);
  REQUIRE(in_force(f, "default") == 2);
  REQUIRE(!create(f, "two", 2).error);
  REQUIRE(in_force(f, "two") == 1);
  REQUIRE(!create(f, "all", 3, "3").error);
  REQUIRE(!create(f, "more", 2, "3").error);
  REQUIRE(in_force(f, "more") == 2);
  REQUIRE(create(f, "four", 4).error->code == ErrorCode::kInvalidReplicationFactor);
  REQUIRE(!f.run(CreatePartitions{{{"all", 2, {}}}}).items[0].error);
  REQUIRE(f.controller.committed()->topic("all")->partitions.size() == 2);
  REQUIRE(in_force(f, "all") == 3);
}

TEST_CASE("all partitions of a topic have as many replicas") {
  ThreeBrokers f;
  NewTopic topic;
  topic.name = "uneven";
  topic.assignments = {{PartitionIndex(0), nodes({1, 2})}, {PartitionIndex(1), nodes({3})}};
  REQUIRE(f.run(CreateTopics{{topic}}).items[0].error->code ==
          ErrorCode::kInvalidReplicaAssignment);
  REQUIRE(f.run(CreatePartitions{{{"t", 4, {nodes({1, 2})}}}}).items[0].error->code ==
          ErrorCode::kInvalidReplicaAssignment);
  REQUIRE(!f.run(CreatePartitions{{{"t", 4, {nodes({1, 2, 3})}}}}).items[0].error);
}

TEST_CASE("a fenced node gets its replica and starts outside the ISR") {
  ThreeBrokers f;
  f.run(ReportBrokerDeath{NodeId(1), broker(1).incarnation});
  NewTopic topic;
  topic.name = "new";
  topic.replication_factor = 3;
  REQUIRE(!f.run(CreateTopics{{topic}}).items[0].error);
  const auto state = f.controller.committed()->topic("new")->partitions[0];
  REQUIRE(state.replicas.size() == 3);
  REQUIRE(state.isr.size() == 2);
  REQUIRE(state.elr.empty());
  REQUIRE(state.leader == state.replicas.front());
}

}  // namespace millrace::controller
