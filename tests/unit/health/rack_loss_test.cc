#include "health/rack_loss.h"

#include "tests/support/catch.h"

namespace millrace::health {
namespace {

std::vector<NodeId> nodes(std::initializer_list<int> ids) {
  std::vector<NodeId> all;
  for (const int id : ids) all.emplace_back(id);
  return all;
}

const std::map<NodeId, std::string> kThree{{NodeId(1), "a"}, {NodeId(2), "b"}, {NodeId(3), "c"}};

}  // namespace

TEST_CASE("a rack may be lost while enough replicas and voters are left") {
  RackLoss loss(kThree, nodes({1, 2, 3}), {});
  loss.add_partition(nodes({1, 2, 3}), 2);
  for (const auto& [name, rack] : loss.racks()) REQUIRE(rack.is_safe_to_lose());
  loss.add_partition(nodes({1, 2}), 2);
  REQUIRE(loss.racks().at("a").partitions == 1);
  REQUIRE(loss.racks().at("b").partitions == 1);
  REQUIRE(loss.racks().at("c").is_safe_to_lose());
  loss.add_partition(nodes({3}), 1);
  REQUIRE_FALSE(loss.racks().at("c").is_safe_to_lose());
}

TEST_CASE("a rack may not be lost with the majority of the available voters") {
  const RackLoss whole(kThree, nodes({1, 2, 3}), {});
  REQUIRE_FALSE(whole.racks().at("a").decides);
  const RackLoss without_one(kThree, nodes({1, 2, 3}), nodes({3}));
  REQUIRE(without_one.racks().at("a").decides);
  REQUIRE(without_one.racks().at("b").decides);
  REQUIRE_FALSE(without_one.racks().at("c").decides);
  const RackLoss single(kThree, nodes({2}), {});
  REQUIRE(single.racks().at("b").decides);
  REQUIRE_FALSE(single.racks().at("a").decides);
}

}  // namespace millrace::health
