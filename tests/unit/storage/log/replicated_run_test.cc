#include "storage/log/replicated_run.h"

#include "tests/support/catch.h"
#include "tests/unit/storage/runs.h"

namespace millrace::storage {

using sim::make_run;
using sim::RunBatch;

TEST_CASE("replicated run: returns the position of each batch") {
  const auto run = make_run({{.base = 5, .records = 2}, {.base = 7}, {.base = 20, .epoch = 3}});
  const auto batches = check_replicated_run(run.view(), Offset(5), LeaderEpoch(1));
  REQUIRE_OK(batches);
  REQUIRE(batches->size() == 3);
  REQUIRE(batches->at(0).position == 0);
  REQUIRE(batches->at(1).position == batches->at(0).header.total_bytes());
  REQUIRE(batches->at(2).header.base_offset == Offset(20));
  REQUIRE(check_replicated_run({}, Offset(5), LeaderEpoch(1))->empty());
}

TEST_CASE("replicated run: what a log may not hold is refused by name") {
  struct Case {
    const char* what;
    std::vector<RunBatch> batches;
    ErrorCode error;
  };
  const Case cases[] = {
      {"below the log end", {{.base = 9}}, ErrorCode::kOffsetOutOfRange},
      {"offsets go back",
       {{.base = 12, .records = 3, .epoch = 5}, {.base = 14, .epoch = 5}},
       ErrorCode::kOffsetOutOfRange},
      {"an older epoch than the log's", {{.base = 10, .epoch = 4}}, ErrorCode::kFencedLeaderEpoch},
      {"epochs go back",
       {{.base = 10, .epoch = 7}, {.base = 11, .epoch = 6}},
       ErrorCode::kFencedLeaderEpoch},
      {"a gap that no segment can skip",
       {{.base = 10 + kOffsetGapMax + 1, .epoch = 5}},
       ErrorCode::kUnsupported},
  };
  for (const Case& each : cases) {
    CAPTURE(each.what);
    REQUIRE_ERROR(check_replicated_run(make_run(each.batches).view(), Offset(10), LeaderEpoch(5)),
                  each.error);
  }
  REQUIRE_ERROR(
      check_replicated_run(make_run({{.base = 0, .epoch = -1}}).view(), Offset(0), kNoLeaderEpoch),
      ErrorCode::kFencedLeaderEpoch);
  REQUIRE_OK(check_replicated_run(make_run({{.base = 10 + kOffsetGapMax, .epoch = 5}}).view(),
                                  Offset(10), LeaderEpoch(5)));
}

TEST_CASE("replicated run: one flipped bit or a lost byte at the end is noticed") {
  const auto run = make_run({{.base = 0, .records = 2}, {.base = 2}});
  const auto good = *check_replicated_run(run.view(), Offset(0), kNoLeaderEpoch);
  for (std::size_t i = 0; i < run.size(); ++i) {
    CAPTURE(i);
    const bool is_whole = i == 0 || i == good[1].position;
    REQUIRE(check_replicated_run(run.view().first(i), Offset(0), kNoLeaderEpoch).has_value() ==
            is_whole);
    // The batch's CRC covers neither offset nor epoch, so they are checked against the context.
    const std::size_t in_batch = i < good[1].position ? i : i - good[1].position;
    const bool unguarded = in_batch < 8 || (in_batch >= kafka::kBatchLengthPrefixBytes &&
                                            in_batch < kafka::kBatchLengthPrefixBytes + 4);
    if (unguarded) continue;
    std::vector<std::uint8_t> bytes(run.view().begin(), run.view().end());
    bytes[i] ^= 4;
    REQUIRE_FALSE(check_replicated_run(bytes, Offset(0), kNoLeaderEpoch).has_value());
  }
}

}  // namespace millrace::storage
