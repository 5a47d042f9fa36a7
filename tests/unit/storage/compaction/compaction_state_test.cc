#include "storage/compaction/compaction_state.h"

#include "tests/support/catch.h"

namespace millrace::storage {
namespace {

TEST_CASE("a tombstone expires once it is its key's only record for delete.retention.ms") {
  constexpr std::int64_t kRetention = 1'000;
  CompactionState state;
  REQUIRE(state.purge_end(TimestampMs(0), kRetention) == Offset(0));
  state.add_pass(Offset(10), TimestampMs(100), kRetention);
  state.add_pass(Offset(20), TimestampMs(600), kRetention);
  REQUIRE(state.compacted_end() == Offset(20));
  REQUIRE(state.purge_end(TimestampMs(1'099), kRetention) == Offset(0));
  REQUIRE(state.purge_end(TimestampMs(1'100), kRetention) == Offset(10));
  REQUIRE(state.purge_end(TimestampMs(1'600), kRetention) == Offset(20));

  SECTION("a pass that brings nothing new does not make them younger") {
    state.add_pass(Offset(20), TimestampMs(1'500), kRetention);
    REQUIRE(state.purge_end(TimestampMs(1'600), kRetention) == Offset(20));
  }
  SECTION("after the clock was set back they count as new") {
    state.add_pass(Offset(30), TimestampMs(50), kRetention);
    const std::vector<CompactionState::Pass> only{{Offset(30), TimestampMs(50)}};
    REQUIRE(state.passes == only);
  }
  SECTION("many passes are remembered as few") {
    for (int i = 0; i < 10'000; ++i)
      state.add_pass(Offset(100 + i), TimestampMs(1'000 + i), kRetention);
    REQUIRE(state.passes.size() < 80);
    REQUIRE(state.purge_end(TimestampMs(11'000), kRetention) > Offset(9'000));
    REQUIRE(state.purge_end(TimestampMs(11'000), kRetention) <= Offset(9'101));
  }
}

TEST_CASE("the state of compaction is read as it was written") {
  CompactionState state;
  state.marks = {Offset(70), Offset(12)};
  state.add_pass(Offset(10), TimestampMs(100), 1'000);
  state.add_pass(Offset(20), TimestampMs(600), 1'000);
  const std::string text = format_compaction_state(state);
  REQUIRE(text == "0\n3\n70 12\n10 100\n20 600\n");
  const auto read = parse_compaction_state(text);
  REQUIRE_OK(read);
  REQUIRE(*read == state);
  for (const char* bad :
       {"", "0\n0\n", "0\n1\n70\n", "0\n3\n70 12\n20 600\n10 100\n", "1\n1\n7 1\n"})
    REQUIRE(parse_compaction_state(bad).error().code == ErrorCode::kCorrupt);
}

}  // namespace
}  // namespace millrace::storage
