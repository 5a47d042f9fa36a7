#include "storage/log/retention.h"

#include <vector>

#include "tests/support/catch.h"

namespace millrace::storage {

TEST_CASE("retention deletes a prefix of the segments, by time and by size") {
  const std::vector<SegmentSummary> segments{{100, Offset(10), TimestampMs(1'000)},
                                             {100, Offset(20), TimestampMs(9'000), false},
                                             {100, Offset(30), TimestampMs(3'000)},
                                             {0, Offset(30)}};
  struct Case {
    const char* name;
    LogConfig config;
    std::int64_t start;
    std::int64_t high_watermark = 30;
    std::int64_t read_end = 30;
  };
  for (const Case& each : std::vector<Case>{
           {"no limit", {.retention_ms = -1}, -1},
           {"exactly as old as the limit", {.retention_ms = 9'000}, -1},
           {"a young segment keeps the later ones", {.retention_ms = 5'000}, 10},
           {"one that compaction has emptied does not",
            {.retention_ms = 5'000, .compacts = true},
            30},
           {"the rest is as large as the limit", {.retention_bytes = 100}, 20},
           {"the rest would be smaller", {.retention_bytes = 101}, 10},
           {"uncommitted records stay", {.retention_ms = 0}, 20, 29},
           {"unread records stay", {.retention_ms = 0}, 10, 30, 19},
           {"unread and too old", {.retention_ms = 0, .retention_groups_max_ms = 8'000}, 10, 30, 0},
           {"unread and too large",
            {.retention_ms = 0, .retention_groups_max_bytes = 100},
            20,
            30,
            0}}) {
    INFO(each.name);
    REQUIRE(retention_start(segments, each.config, TimestampMs(10'000), Offset(each.high_watermark),
                            Offset(each.read_end)) == Offset(each.start));
  }
}

}  // namespace millrace::storage
