#include "cli/commands/cluster_snapshot.h"

#include "controller/metadata/apply.h"
#include "health/image_snapshot.h"
#include "health/report.h"
#include "tests/support/catch.h"
#include "tests/unit/cli/support/fake_node.h"

namespace millrace::cli::test {

namespace {

/// The image that a node of this cluster would have.
controller::ImagePtr image_of(const FakeCluster& cluster) {
  constexpr int kMinIsr = 2;  // what a FakeNode reports
  controller::MetadataTransaction records;
  for (const auto& broker : cluster.brokers) {
    records.emplace_back(controller::BrokerRecord{broker.node_id, broker.rack.value_or("")});
    if (!cluster.fenced.contains(broker.node_id))
      records.emplace_back(controller::BrokerFenceRecord{broker.node_id, false});
  }
  for (const auto& topic : cluster.topics) {
    records.emplace_back(controller::TopicRecord{topic.topic_id, *topic.name});
    for (const auto& partition : topic.partitions) {
      controller::Partition state{.replicas = partition.replica_nodes,
                                  .isr = partition.isr_nodes,
                                  .leader = partition.leader_id,
                                  .min_isr = min_isr_in(partition, kMinIsr)};
      state.directories.resize(state.replicas.size());
      records.emplace_back(
          controller::PartitionRecord{{topic.topic_id, partition.partition_index}, state});
    }
  }
  const auto image = controller::apply_records(*controller::MetadataImage::empty(), records);
  REQUIRE_OK(image);
  return *image;
}

}  // namespace

TEST_CASE("the command and a node find the same health reasons in the same cluster") {
  FakeCluster cluster;
  for (const char* rack : {"a", "a", "b", "c"}) {
    auto& broker = cluster.brokers.emplace_back();
    broker.node_id = NodeId(static_cast<int>(cluster.brokers.size()));
    broker.host = "127.0.0.1";
    broker.rack = rack;
  }
  cluster.fenced = {NodeId(4)};
  cluster.quorum.leader_id = NodeId(1);
  for (int id = 1; id <= 3; ++id) add_voter(cluster, id, id, 100, 0);
  add_topic(cluster, "orders", 4, {1, 2, 3, 4});
  add_topic(cluster, "lost", 1, {4});
  auto& partitions = cluster.topics[0].partitions;
  for (std::size_t i = 0; i < 3; ++i) partitions[i].isr_nodes.resize(i + 1);
  cluster.topics[1].partitions[0].leader_id = kNoNode;

  const FakeNode node(cluster);
  ClientOptions options;
  options.bootstrap = {{"127.0.0.1", static_cast<std::uint16_t>(node.port())}};
  Client client(options);
  std::vector<std::string> notes;
  const auto of_command = health::evaluate_health(read_cluster_snapshot(client, notes).value());
  const auto of_node = health::evaluate_health(
      health::snapshot_of_image(*image_of(cluster), {NodeId(1), NodeId(2), NodeId(3)}, NodeId(1)));

  std::vector<std::string> kinds;
  kinds.reserve(of_node.reasons.size());
  for (const auto& reason : of_node.reasons) kinds.push_back(reason.kind);
  REQUIRE(kinds == std::vector<std::string>{"rack_decides", "broker_fenced", "no_leader",
                                            "writes_refused", "no_margin", "under_replicated"});
  REQUIRE(of_node.reasons == of_command.reasons);
  REQUIRE(of_node.warnings == of_command.warnings);
  REQUIRE(of_node.racks.size() == 3);
  REQUIRE(of_node.racks == of_command.racks);
}

}  // namespace millrace::cli::test
