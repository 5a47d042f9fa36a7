#include "node/replication/read_deferral.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

/// The two ends of one stream.
struct DeferringStream {
  /// Returns whether the follower's next read waits.
  bool append(std::size_t bytes = 100) {
    ReplicaFrame frame{
        broker::DataClass::kInSync,
        {broker::ReplicaData{
            .from = Offset(end++),
            .batches = BytesChain(SharedBytes::own(std::vector<std::uint8_t>(bytes)))}}};
    leader.on_sending(frame);
    unreturned_bytes += bytes;
    return follower.on_received(frame, now);
  }
  /// Returns whether the leader's next read waits.
  bool acknowledge(std::int64_t acked_end) {
    return send_to_leader(broker::ReplicaAck{.acked_end = Offset(acked_end),
                                             .taken_bytes = std::exchange(unreturned_bytes, 0)});
  }
  bool send_to_leader(broker::ReplicaMessage message) {
    return leader.on_received({broker::DataClass::kInSync, {std::move(message)}}, now);
  }
  void take_turns_until_reads_wait() {
    for (int turn = 1; turn <= ReadDeferral::kTurnsMin; ++turn) {
      REQUIRE(append() == (turn == ReadDeferral::kTurnsMin));
      REQUIRE(acknowledge(end) == (turn == ReadDeferral::kTurnsMin));
    }
  }

  ReadDeferral leader;
  ReadDeferral follower;
  MonotonicTime now{std::chrono::seconds(1)};
  std::int64_t end = 0;
  std::uint64_t unreturned_bytes = 0;
};

}  // namespace

TEST_CASE("reads wait only while leader and follower take turns") {
  DeferringStream stream;
  stream.take_turns_until_reads_wait();
  SECTION("an append that overlaps another one") {
    REQUIRE(stream.append());
    REQUIRE_FALSE(stream.append());
    REQUIRE_FALSE(stream.acknowledge(stream.end - 1));
    REQUIRE_FALSE(stream.acknowledge(stream.end));
    stream.take_turns_until_reads_wait();
  }
  SECTION("a large append") {
    REQUIRE_FALSE(stream.append(ReadDeferral::kLoneBytesMax + 1));
    REQUIRE_FALSE(stream.acknowledge(stream.end));
    stream.take_turns_until_reads_wait();
  }
  SECTION("credit that precedes the acknowledgement") {
    REQUIRE(stream.append());
    REQUIRE_FALSE(stream.acknowledge(stream.end - 1));
    REQUIRE(stream.acknowledge(stream.end));
  }
  SECTION("a high watermark, which the follower does not acknowledge") {
    ReplicaFrame frame{broker::DataClass::kInSync, {broker::ReplicaData{}}};
    stream.leader.on_sending(frame);
    REQUIRE_FALSE(stream.follower.on_received(frame, stream.now));
  }
}

TEST_CASE("a leader reads at once while other messages are likely") {
  DeferringStream stream;
  stream.take_turns_until_reads_wait();
  Duration time = ReadDeferral::kAfterAwaitedMessage;
  SECTION("transactions") {
    REQUIRE_FALSE(stream.send_to_leader(broker::TransactionMessage{}));
  }
  SECTION("share groups") {
    REQUIRE_FALSE(stream.send_to_leader(broker::ShareMessage{}));
  }
  SECTION("new metadata") {
    stream.leader.on_metadata(stream.now);
    time = ReadDeferral::kAfterMetadata;
  }
  stream.append();
  REQUIRE_FALSE(stream.acknowledge(stream.end));
  stream.now += time;
  stream.append();
  REQUIRE(stream.acknowledge(stream.end));
}

}  // namespace millrace::node
