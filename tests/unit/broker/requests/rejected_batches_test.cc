#include "broker/requests/rejected_batches.h"

#include "broker/limits.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;

TEST_CASE("a connection remembers the rejected batches of a limited number of partitions") {
  RejectedBatches rejected;
  for (std::int32_t index = 0; index <= static_cast<std::int32_t>(kRejectedBatchesMax); ++index) {
    rejected.on_result({{TopicId(), PartitionIndex(index)}, ProducerId(7), Sequence(1)},
                       KafkaError::kNotLeaderOrFollower, MonotonicTime());
  }
  REQUIRE(rejected.size() == kRejectedBatchesMax);
}

TEST_CASE("a rejected batch explains only its producer's gap, also where sequences wrap") {
  RejectedBatches rejected;
  const auto result = [&](std::int64_t producer, std::int32_t sequence, KafkaError error) {
    return rejected.on_result({{}, ProducerId(producer), Sequence(sequence)}, error,
                              MonotonicTime());
  };
  constexpr KafkaError kGap = KafkaError::kOutOfOrderSequenceNumber;
  result(7, INT32_MAX, KafkaError::kNotEnoughReplicas);
  REQUIRE(result(8, 0, kGap) == kGap);
  REQUIRE(result(7, INT32_MAX - 1, kGap) == kGap);
  REQUIRE(result(7, 0, kGap) == KafkaError::kNotLeaderOrFollower);
}

}  // namespace
}  // namespace millrace::broker
