#include "node/replication/compression_bypass.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

TEST_CASE("compression bypass: only a lasting backlog on a fast link is sent plain") {
  // A compressed frame takes 5 ms.
  const auto [plain_ms, burst_frames, compressed_frames] =
      GENERATE(table<int, int, int>({{1, 1, 500}, {1, 10, 500}, {1, 1'000, 10}, {20, 1'000, 499}}));
  CompressionBypass bypass;
  MonotonicTime now;
  int compressed = 0;
  for (int frame = 1; frame <= 500; ++frame) {
    const bool compresses = bypass.on_frame(1 << 20, frame % burst_frames != 0, now);
    now += std::chrono::milliseconds(compresses ? 5 : plain_ms);
    compressed += compresses ? 1 : 0;
  }
  REQUIRE(compressed == compressed_frames);
}

}  // namespace

}  // namespace millrace::node
