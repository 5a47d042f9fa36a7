#include "node/replication/ack_timer.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("an ack is timed from the first records that it covers") {
  const auto at = [](int second) { return MonotonicTime(std::chrono::seconds(second)); };
  const auto data = [](int from) {
    return ReplicaFrame{
        broker::DataClass::kInSync,
        {broker::ReplicaData{.from = Offset(from),
                             .batches = BytesChain(SharedBytes::copy_of(as_bytes("x")))}}};
  };
  const auto ack = [](int end) {
    return ReplicaFrame{broker::DataClass::kInSync, {broker::ReplicaAck{.acked_end = Offset(end)}}};
  };
  AckTimer timer;
  timer.on_sent(data(5), at(0));
  timer.on_sent(data(6), at(1));
  REQUIRE_FALSE(timer.on_received(ack(5), at(2)));
  REQUIRE(timer.on_received(ack(6), at(3)) == std::chrono::seconds(3));
  REQUIRE_FALSE(timer.on_received(ack(7), at(4)));
  timer.on_sent(data(7), at(5));
  timer.on_sent(data(8), at(5) + AckTimer::kWaitMax);
  REQUIRE(timer.on_received(ack(9), at(6) + AckTimer::kWaitMax) == std::chrono::seconds(1));
}

}  // namespace millrace::node
