#include "node/replication/send_queue.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using broker::DataClass;

TopicPartitionId partition(std::int32_t number) {
  return {TopicId(Uuid({1})), PartitionIndex(number)};
}

/// `number` identifies the message.
broker::ReplicaData data(std::int32_t of, DataClass data_class, std::int64_t number,
                         std::size_t bytes = 10) {
  broker::ReplicaData data;
  data.id = partition(of);
  data.data_class = data_class;
  data.from = Offset(number);
  data.batches = BytesChain(SharedBytes::own(std::vector<std::uint8_t>(bytes)));
  return data;
}

std::vector<std::int64_t> numbers_of(const ReplicaFrame& frame) {
  std::vector<std::int64_t> numbers;
  for (const auto& each : frame.messages) {
    numbers.push_back(std::get<broker::ReplicaData>(each).from.value());
  }
  return numbers;
}

}  // namespace

TEST_CASE("queued messages are sent together, in-sync data before catch-up data") {
  SendQueue queue;
  REQUIRE(queue.push(data(1, DataClass::kCatchUp, 1)));
  REQUIRE(queue.push(data(2, DataClass::kInSync, 2)));
  REQUIRE(queue.push(data(1, DataClass::kCatchUp, 3)));
  REQUIRE(queue.push(data(3, DataClass::kInSync, 4)));
  const auto first = queue.pop();
  REQUIRE(first.data_class == DataClass::kInSync);
  REQUIRE(numbers_of(first) == std::vector<std::int64_t>{2, 4});
  const auto second = queue.pop();
  REQUIRE(second.data_class == DataClass::kCatchUp);
  REQUIRE(numbers_of(second) == std::vector<std::int64_t>{1, 3});
  REQUIRE(queue.empty());
}

TEST_CASE("a partition that has caught up does not overtake itself") {
  SendQueue queue;
  REQUIRE(queue.push(data(1, DataClass::kCatchUp, 1)));
  REQUIRE(queue.push(data(1, DataClass::kInSync, 2)));
  REQUIRE(queue.push(data(2, DataClass::kInSync, 3)));
  REQUIRE(numbers_of(queue.pop()) == std::vector<std::int64_t>{3});
  REQUIRE(numbers_of(queue.pop()) == std::vector<std::int64_t>{1, 2});
  REQUIRE(queue.push(data(1, DataClass::kInSync, 4)));
  REQUIRE(queue.pop().data_class == DataClass::kInSync);
}

TEST_CASE("frames have a size to aim at and a number of parts") {
  SendQueue queue;
  for (int i = 0; i < 5; ++i) {
    REQUIRE(queue.push(data(1, DataClass::kInSync, i, kFrameBytesTarget / 2 - 1000)));
  }
  REQUIRE(queue.push(data(1, DataClass::kInSync, 5, kFrameBytesTarget * 3)));
  REQUIRE(numbers_of(queue.pop()) == std::vector<std::int64_t>{0, 1});
  REQUIRE(numbers_of(queue.pop()) == std::vector<std::int64_t>{2, 3});
  REQUIRE(numbers_of(queue.pop()) == std::vector<std::int64_t>{4});
  REQUIRE(numbers_of(queue.pop()) == std::vector<std::int64_t>{5});
  for (std::size_t i = 0; i <= kPartsPerFrameMax; ++i) {
    REQUIRE(queue.push(broker::ReplicaAck{partition(1), {}, {}}));
  }
  REQUIRE(queue.pop().messages.size() <= kPartsPerFrameMax);
  REQUIRE_FALSE(queue.empty());
}

TEST_CASE("the send queue has a size limit") {
  SendQueue queue;
  const auto large = data(1, DataClass::kInSync, 1, 64 << 20);  // its bytes are shared
  std::size_t count = 0;
  while (queue.push(large)) ++count;
  REQUIRE(count == kWaitingBytesMax / (64 << 20));
  static_cast<void>(queue.pop());
  REQUIRE(queue.push(large));
}

}  // namespace millrace::node
