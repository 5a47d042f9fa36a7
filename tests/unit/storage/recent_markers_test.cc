#include "storage/recent_markers.h"

#include <string>

#include "storage/producer_state.h"
#include "tests/support/catch.h"

namespace millrace::storage {
namespace {

/// One batch for each letter: a and b are records of two transactional producers, A and B their
/// commit markers, X and Y abort their transactions, and . is a record without a transaction.
ProducerState state_after(std::string_view batches) {
  ProducerState state(10);
  Offset offset(0);
  for (const char letter : batches) {
    kafka::BatchHeader header;
    header.base_offset = std::exchange(offset, offset + 1);
    if (letter == '.') continue;
    const bool is_marker = letter == 'A' || letter == 'B' || letter == 'X' || letter == 'Y';
    header.producer_id = ProducerId(letter == 'b' || letter == 'B' || letter == 'Y' ? 2 : 1);
    header.base_sequence = kNoSequence;
    header.attributes = is_marker ? 0x30 : 0x10;
    header.record_count = 1;
    kafka::TransactionMarker marker;
    marker.producer.id = header.producer_id;
    marker.is_commit = letter != 'X' && letter != 'Y';
    state.update(header, TimestampMs(1), is_marker ? std::optional(marker) : std::nullopt);
  }
  return state;
}

/// A dash for each offset in a range.
std::string picture(const RecentMarkers& markers, std::size_t offsets) {
  std::string text;
  for (Offset offset(0); text.size() < offsets; offset = offset + 1)
    text += markers.skip_forward(offset) == offset ? 'r' : '-';
  return text;
}

TEST_CASE("markers and aborted records are no records to read") {
  const auto [batches, expected] = GENERATE(table<std::string, std::string>({
      {"aA", "r-"},
      {"abAB.", "rr--r"},
      {"aAaaX", "r----"},
      {"a.aX", "-r--"},
      {"abXB", "-r--"},
      {"aAababXY", "r-------"},
      {"X", "-"},
      {"aAaa", "r-rr"},
  }));
  CAPTURE(batches);
  REQUIRE(picture(state_after(batches).markers(), batches.size()) == expected);
}

TEST_CASE("the markers before an offset are found, and a truncation forgets them") {
  ProducerState state = state_after("aA.abAB");
  REQUIRE(state.markers().skip_backward(Offset(7)) == Offset(5));
  REQUIRE(state.markers().skip_backward(Offset(6)) == Offset(5));
  REQUIRE(state.markers().skip_backward(Offset(5)) == Offset(5));
  REQUIRE(state.markers().skip_backward(Offset(2)) == Offset(1));
  state.undo_markers(Offset(6));
  REQUIRE(picture(state.markers(), 7) == "r-rrrrr");
  state = state_after("a.X");
  state.undo_markers(Offset(2));
  REQUIRE(picture(state.markers(), 2) == "rr");
}

TEST_CASE("only the newest batches of interleaved transactions are remembered") {
  std::string batches;
  for (std::size_t i = 0; i < RecentMarkers::kRangesWhileOpenMax; ++i) batches += "ab";
  const auto end = static_cast<std::int64_t>(batches.size());
  REQUIRE(state_after(batches + "XY").markers().skip_backward(Offset(end + 2)) == Offset(end / 2));
}

TEST_CASE("only the newest ranges of markers are kept, and a snapshot holds them") {
  std::string batches;
  for (std::size_t i = 0; i <= RecentMarkers::kRangesMax; ++i) batches += "aA";
  const ProducerState state = state_after(batches + "a.X");
  REQUIRE(picture(state.markers(), 8) == "rrrrr-r-");
  const auto snapshot = decode_producer_snapshot(encode_producer_snapshot(state, true));
  REQUIRE_OK(snapshot);
  REQUIRE(std::ranges::equal(snapshot->markers, state.markers().ranges()));
  REQUIRE(snapshot->aborted.size() == 1);
  REQUIRE(decode_producer_snapshot(encode_producer_snapshot(state, false))->markers.empty());
}

}  // namespace
}  // namespace millrace::storage
