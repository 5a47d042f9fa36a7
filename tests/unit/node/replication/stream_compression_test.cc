#include "node/replication/stream_compression.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("stream compression: the leader uses no more slots than either node allows") {
  StreamCompression leader;
  StreamCompression follower;
  const std::array records{TopicRecords{{}, {}, true}};
  const auto slots_for = [&](std::size_t bytes) {
    return leader.choose(bytes, records, 3, false, {}).slots;
  };
  REQUIRE(slots_for(100) == 0);
  for (const std::uint32_t allowed : {5, 2, 2}) {
    leader.on_announced_slots(follower.announce_slots(allowed));
    REQUIRE(slots_for(100) == std::min(allowed, 3U));
    REQUIRE(follower.announced_slots_max() == 5);
  }
  REQUIRE(follower.announce_slots(2) == 0);
  REQUIRE(slots_for(kDecompressedFrameBytesMax + 1) == 0);
}

}  // namespace millrace::node
