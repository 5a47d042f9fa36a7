#include "cli/commands/node_conditions.h"

#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("a leader that lacks the listener is not reported as a missing leader") {
  kafka::MetadataResponse metadata;
  auto& partition = metadata.topics.emplace_back().partitions.emplace_back();
  partition.leader_id = kNoNode;
  partition.error_code = kafka::KafkaError::kLeaderNotAvailable;
  REQUIRE(check_leaders_have_listener(metadata));
  partition.error_code = kafka::KafkaError::kListenerNotFound;
  REQUIRE(check_leaders_have_listener(metadata).error().code == "LISTENER_NOT_FOUND");
}

TEST_CASE("a fenced node that the quorum hears is added to the metadata once") {
  const std::vector<NodeView> nodes{{.id = NodeId(1), .fenced = true}};
  const QuorumView quorum{.leader = NodeId(1), .voters = {{NodeId(1), "leader"}}};
  kafka::MetadataResponse metadata;
  for (int i = 0; i < 2; ++i) {
    add_fenced_brokers(nodes, quorum, metadata);
    REQUIRE(metadata.brokers.size() == 1);
  }
}

}  // namespace millrace::cli
