#include "controller/placement/placement.h"

#include <algorithm>

#include "controller/metadata/apply.h"
#include "tests/support/catch.h"

namespace millrace::controller {
namespace {

/// Brokers 1 to 3, of which those in `fenced` do not serve.
ImagePtr brokers(const std::vector<std::int32_t>& fenced, std::int16_t level = 2) {
  MetadataTransaction records{FeatureRecord{std::string(kVersionFeature), level}};
  for (std::int32_t i = 1; i <= 3; ++i) {
    BrokerRecord broker;
    broker.id = NodeId(i);
    broker.directory = DirectoryId(Uuid({static_cast<std::uint8_t>(i)}));
    records.push_back(broker);
    const bool is_fenced = std::count(fenced.begin(), fenced.end(), i) != 0;
    records.push_back(BrokerFenceRecord{broker.id, is_fenced});
  }
  return apply_records(*MetadataImage::empty(), records).value();
}

const std::vector<NodeId> kAll{NodeId(1), NodeId(2), NodeId(3)};

}  // namespace

TEST_CASE("a new partition is led by its first replica that serves") {
  const auto all = new_partition(*brokers({}), kAll, 2);
  REQUIRE(all.min_isr == 2);
  REQUIRE(all.elr.empty());
  REQUIRE(all.leader == NodeId(1));
  REQUIRE(all.isr == kAll);
  REQUIRE(all.directories[2] == DirectoryId(Uuid({3})));
  const auto some = new_partition(*brokers({1}), kAll, 1);
  REQUIRE(some.leader == NodeId(2));
  REQUIRE(some.isr == std::vector{NodeId(2), NodeId(3)});
  REQUIRE(some.replicas == kAll);
  const auto none = new_partition(*brokers({1, 2, 3}), kAll, 1);
  REQUIRE(none.leader == kNoNode);
  REQUIRE(none.isr == std::vector{NodeId(1)});
}

TEST_CASE("more than one replica is refused before millrace.version 2") {
  const auto image = brokers({3}, 1);
  REQUIRE_OK(place(*image, nullptr, 4, 1));
  const auto placed = place(*image, nullptr, 40, 1).value();
  for (const auto& replicas : placed) {
    REQUIRE(replicas.front() != NodeId(3));
  }
  const auto refused = place(*image, nullptr, 1, 2);
  REQUIRE_ERROR(refused, ErrorCode::kInvalidReplicationFactor);
  REQUIRE(refused.error().message.find("several replicas need millrace.version 2") !=
          std::string::npos);
  REQUIRE_ERROR(place(*brokers({1, 2, 3}), nullptr, 1, 1), ErrorCode::kInvalidReplicationFactor);
  REQUIRE_ERROR(check_assignment(*image, kAll), ErrorCode::kInvalidReplicaAssignment);
  REQUIRE_ERROR(check_assignment(*image, {}), ErrorCode::kInvalidReplicaAssignment);
  REQUIRE_ERROR(check_assignment(*image, {NodeId(9)}), ErrorCode::kInvalidReplicaAssignment);
}

TEST_CASE("more replicas than registered nodes are refused, and fenced ones count") {
  for (const auto& fenced : std::vector<std::vector<std::int32_t>>{{}, {3}, {1, 2}}) {
    const auto image = brokers(fenced);
    const auto refused = place(*image, nullptr, 1, 4);
    REQUIRE_ERROR(refused, ErrorCode::kInvalidReplicationFactor);
    REQUIRE(refused.error().message.find("the 3 registered nodes") != std::string::npos);
    const auto placed = place(*image, nullptr, 9, 3).value();
    for (const auto& replicas : placed) {
      REQUIRE(replicas.size() == 3);
      REQUIRE(std::count(fenced.begin(), fenced.end(), replicas.front().value()) == 0);
    }
    REQUIRE_OK(check_assignment(*image, kAll));
  }
  const auto pairs = place(*brokers({3}), nullptr, 9, 2).value();
  for (const auto& replicas : pairs) {
    REQUIRE(std::count(replicas.begin(), replicas.end(), NodeId(3)) == 0);  // two that serve
  }
  REQUIRE_ERROR(place(*brokers({1, 2, 3}), nullptr, 1, 3), ErrorCode::kInvalidReplicationFactor);
  const auto old = place(*brokers({}, 1), nullptr, 1, 3);
  REQUIRE_ERROR(old, ErrorCode::kInvalidReplicationFactor);
  REQUIRE(old.error().message.find("feature raise millrace.version=2") != std::string::npos);
}

}  // namespace millrace::controller
