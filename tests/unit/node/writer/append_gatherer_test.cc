#include "node/writer/append_gatherer.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using std::chrono::milliseconds;
using Ops = std::vector<storage::WriteOp>;

storage::AppendOp append_of(std::size_t bytes, std::size_t batches = 1) {
  storage::AppendOp op;
  op.bytes = BytesChain(SharedBytes::own(std::vector<std::uint8_t>(bytes)));
  op.sums.resize(batches);
  return op;
}

/// A writer in simulated time.
struct GatheringWriter {
  void sample(double utilization, int count = 1) {
    for (int i = 0; i < count; ++i) {
      now += AppendGatherer::kSampleInterval;
      REQUIRE(gatherer.wants_sample(now));
      gatherer.on_sample(utilization, now);
      REQUIRE_FALSE(gatherer.wants_sample(now));
    }
  }

  /// Returns how long the appends after this turn wait.
  Duration write(std::size_t appends) {
    gatherer.on_write(Ops(appends, append_of(100)), now);
    return gatherer.gathers_until().value_or(now) - now;
  }

  MonotonicTime now;
  AppendGatherer gatherer;
};

TEST_CASE("gatherer: a node with room never waits") {
  GatheringWriter writer;
  writer.sample(AppendGatherer::kShortAbove, 100);
  REQUIRE(writer.write(50) == Duration(0));
}

TEST_CASE("gatherer: the wait grows while the node is busy, and ends when it has room") {
  GatheringWriter writer;
  for (const int expected_ms : {1, 2, 4, 8, 8}) {
    writer.sample(1);
    REQUIRE(writer.write(2) == milliseconds(expected_ms));
  }
  writer.sample(0.8, 100);
  REQUIRE(writer.write(2) == AppendGatherer::kIntervalMax);
  writer.sample(0.5, 7);
  REQUIRE(writer.write(2) == milliseconds(1));
  writer.sample(0.5);
  REQUIRE(writer.write(2) == Duration(0));
}

TEST_CASE("gatherer: the first appends after a pause do not wait") {
  GatheringWriter writer;
  writer.sample(1, 10);
  writer.now += AppendGatherer::kSampleAgeMax;
  writer.sample(0.5);
  REQUIRE(writer.write(2) == Duration(0));
}

TEST_CASE("gatherer: a lone producer does not wait on a busy node") {
  GatheringWriter writer;
  writer.sample(1, 10);
  REQUIRE(writer.write(1) == Duration(0));
  REQUIRE(writer.write(2) > Duration(0));
  for (int turn = 1; turn < AppendGatherer::kLoneTurns; ++turn)
    REQUIRE(writer.write(1) > Duration(0));
  REQUIRE(writer.write(1) == Duration(0));
}

TEST_CASE("gatherer: only small batches and high watermarks may wait") {
  constexpr std::size_t kSmall = AppendGatherer::kBatchBytesMax;
  constexpr std::size_t kNoWait = AppendGatherer::kGatheredBytesMax;
  REQUIRE(AppendGatherer::weight_of(Ops{append_of(100), storage::NoteHighWatermarkOp{},
                                        append_of(2 * kSmall, 2)}) == 100 + 2 * kSmall);
  REQUIRE(AppendGatherer::weight_of(Ops{append_of(100), append_of(kSmall + 1)}) == kNoWait);
  REQUIRE(AppendGatherer::weight_of(Ops{append_of(100), storage::FlushOp{}}) == kNoWait);
}

}  // namespace
}  // namespace millrace::node
