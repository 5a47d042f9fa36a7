#include "node/kafka_listener/request_timer.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("the phases of a request add up, also behind another one") {
  const auto at = [](int ms) { return MonotonicTime(std::chrono::milliseconds(ms)); };
  const std::array<std::uint8_t, 2> unknown_api{0x7F, 0};
  const std::array<std::uint8_t, 2> metadata{0, 3};
  RequestTimer timer;
  RequestTimes times;
  timer.on_dispatch(unknown_api, at(0), at(0));
  timer.on_dispatch(metadata, at(0), at(1));
  timer.on_handled(at(3));
  timer.on_reply(1, at(7));
  timer.on_write({at(7), at(7), 2}, times);
  timer.on_reply(0, at(14));
  timer.on_write({at(15), at(16), 1}, times);
  REQUIRE(times.empty());
  timer.on_write({at(30), at(31), 0}, times);
  const RequestPhases& phases = times.at(3);
  REQUIRE(phases.request_queue.sum_ms() == 1);
  REQUIRE(phases.local.sum_ms() == 2);
  REQUIRE(phases.remote.sum_ms() == 4);
  REQUIRE(phases.response_queue.sum_ms() == 8);
  REQUIRE(phases.response_send.sum_ms() == 16);
  REQUIRE(phases.total.sum_ms() == 31);
}

}  // namespace millrace::node
