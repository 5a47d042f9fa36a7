#include "broker/replication/batches_checksum.h"

#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::broker {
namespace {

TEST_CASE("the checksum of batches depends on their partition and on each byte of a header") {
  const SharedBytes batch = sim::make_batch({}).bytes;
  const ByteView bytes = batch.view();
  std::vector<std::uint8_t> run(bytes.begin(), bytes.end());
  run.insert(run.end(), bytes.begin(), bytes.end());
  const TopicPartitionId id = sim::LogDriver::id();
  const std::uint32_t checksum = batches_checksum(id, run);
  REQUIRE(batches_checksum(id, run) == checksum);
  REQUIRE(batches_checksum({id.topic_id, PartitionIndex(1)}, run) != checksum);
  REQUIRE(batches_checksum(id, ByteView(run).first(bytes.size())) != checksum);
  for (std::size_t at = 0; at < 61; ++at) {
    run[at] ^= 1;
    INFO("byte " << at);
    REQUIRE(batches_checksum(id, run) != checksum);
    run[at] ^= 1;
  }
}

TEST_CASE("bytes that are not a batch have a checksum too") {
  const std::vector<std::uint8_t> garbage(200, 0xff);
  for (std::size_t size = 0; size <= garbage.size(); ++size)
    static_cast<void>(batches_checksum(sim::LogDriver::id(), ByteView(garbage).first(size)));
  SUCCEED();
}

}  // namespace
}  // namespace millrace::broker
