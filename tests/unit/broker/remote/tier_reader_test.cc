#include "tests/support/catch.h"
#include "tests/unit/broker/tier/tiered_node.h"

namespace millrace::broker {

namespace {

TEST_CASE("tier: a slow bucket delays no other partition, and repeated fetches share a GET") {
  TieredNode node;
  node.write(1);
  node.wait();
  std::uint64_t& gets = node.broker.bucket.request_counts[storage::ObjectOperation::kGet] = 0;
  node.broker.bucket_responds = false;
  for (int i = 0; i < 20; ++i) {
    const auto response =
        node.broker.ask<kafka::FetchResponse>(12, TieredNode::request({{}, {.topic = "twin"}}));
    REQUIRE(response.responses.at(0).partitions.at(0).error_code == kOk);
    REQUIRE(response.responses.at(0).partitions.at(0).records->empty());
    REQUIRE(sim::bytes_of(response) > 0);
  }
  const RequestId waiting = node.broker.send(node.broker.connect(GENERATE(0U, 1U)), 12,
                                             TieredNode::request({sim::FetchFrom()}));
  node.broker.settle();
  REQUIRE_FALSE(node.broker.take_reply(waiting));
  node.broker.bucket_responds = true;
  node.broker.settle();
  REQUIRE(sim::bytes_of(node.broker.response_to<kafka::FetchResponse>(waiting, 12)) > 0);
  REQUIRE(gets == 2);  // the footer and the block
}

TEST_CASE("tier: a consumer that reads on takes about five GETs for an object") {
  TieredNode node({}, 5440);
  node.write(320);
  node.wait();
  std::uint64_t& gets = node.broker.bucket.request_counts[storage::ObjectOperation::kGet] = 0;
  REQUIRE(node.equals_twin());
  REQUIRE((gets >= 40 && gets <= 56));
}

TEST_CASE("tier: a slow consumer makes the node download each block once") {
  TieredNode node({}, 5440);
  node.write(96);
  node.wait(70);
  const auto fetched_bytes = [&] {
    return node.broker.shard(0).counters().remote_fetches.bytes +
           node.broker.shard(1).counters().remote_fetches.bytes;
  };
  std::uint64_t stored_bytes = fetched_bytes();
  for (const auto& [name, body] : node.broker.bucket.objects) stored_bytes += body.size();
  for (int offset = 0; offset < 96; ++offset) {
    REQUIRE_FALSE(node.fetch(offset).records->empty());
    node.wait(4);
  }
  REQUIRE(fetched_bytes() <= stored_bytes);
}

TEST_CASE("tier: a missing or corrupt object is an error, and never a skip") {
  TieredNode node;
  node.write(15);  // too many for a shared object
  node.wait(70);
  const char* const suffix = GENERATE(".data", ".manifest");
  auto& objects = node.broker.bucket.objects;
  const auto object = *std::ranges::find_if(
      objects, [&](const auto& each) { return each.first.ends_with(suffix); });
  std::vector<std::uint8_t> bytes = BytesChain(object.second).flatten();
  bytes[10] ^= 1;
  objects[object.first] = SharedBytes::own(bytes);
  if (GENERATE(false, true)) objects.erase(object.first);
  REQUIRE(node.fetch(0).error_code == KafkaError::kKafkaStorageError);
  REQUIRE(sim::list_offset(node.broker, "t", 0).error_code == KafkaError::kKafkaStorageError);
  REQUIRE(node.broker.tier_problems.back().reason.find(object.first) != std::string::npos);
  REQUIRE(node.broker.unreadable.empty());
  objects[object.first] = object.second;
  node.wait(2);
  REQUIRE(node.equals_twin());
}

}  // namespace

}  // namespace millrace::broker
