#include "cli/records/backward_search.h"

#include <random>
#include <vector>

#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

using RecordOffsets = std::vector<std::int64_t>;

struct SearchTrace {
  std::int64_t offset = 0;
  std::vector<std::int64_t> window_sizes;
};

SearchTrace search_backward(const RecordOffsets& records, OffsetRange log, std::int64_t count) {
  SearchTrace trace;
  BackwardSearch search(log, count);
  for (std::int64_t window_end = log.end; !search.is_done(); search.end_window()) {
    trace.window_sizes.push_back(window_end - search.offset());
    window_end = search.offset();
    auto next = std::ranges::lower_bound(records, search.offset());
    while (next != records.end() && !search.on_record(*next)) ++next;
  }
  trace.offset = search.offset();
  return trace;
}

}  // namespace

TEST_CASE("the backward search finds the same last records as a linear scan") {
  for (unsigned seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    const auto below = [&](unsigned end) { return static_cast<std::int64_t>(random() % end); };
    const auto gap = [&] { return below(4) == 0 ? below(1U << (seed % 12)) : 0; };
    OffsetRange log{below(100), 0};
    RecordOffsets records;
    log.end = log.start + gap();
    for (auto left = below(200); left > 0; --left) {
      records.push_back(log.end);
      log.end += 1 + gap();
    }
    const auto count = below(220);
    const auto offset = search_backward(records, log, count).offset;
    REQUIRE(offset >= log.start);
    REQUIRE(offset <= log.end);
    REQUIRE(std::ranges::count_if(records, [&](auto each) { return each >= offset; }) ==
            std::min<std::int64_t>(count, std::ssize(records)));
  }
}

TEST_CASE("the windows of a backward search grow from the lower limit to the upper limit") {
  const auto trace = search_backward({3, 5}, {0, 5 * kWindowOffsetsMax}, 1);
  REQUIRE(trace.offset == 5);
  REQUIRE(trace.window_sizes.at(1) == kWindowOffsetsMin);
  REQUIRE(std::ranges::max(trace.window_sizes) == kWindowOffsetsMax);
}

}  // namespace millrace::cli
