#include "cli/commands/time_search.h"

#include <random>

#include "proto/kafka/records/batch_builder.h"
#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

/// A partition's log, served as a leader serves it.
struct FetchedLog {
  std::map<Offset, SharedBytes> batches;  // by end offset
  std::map<Offset, TimestampMs> records;  // without control records
  Offset end{0};

  void append(std::int64_t count, std::size_t value_bytes, kafka::BatchOptions options = {}) {
    options.base_offset = end;
    kafka::BatchBuilder builder(options);
    const std::vector<std::uint8_t> value(value_bytes);
    for (; count > 0; --count) {
      const TimestampMs timestamp(end.value() * 7919 % 10'007);
      builder.add(timestamp, std::nullopt, ByteView(value));
      if (!options.control) records[end] = timestamp;
      end = end + 1;
    }
    batches[end] = builder.build();
  }

  [[nodiscard]] kafka::FetchResponse::PartitionData fetch(const TimeSearch& search,
                                                          bool is_first) const {
    BytesChain bytes;
    for (auto next = batches.upper_bound(search.fetch_offset()); next != batches.end(); ++next) {
      const bool fits = std::cmp_less_equal(bytes.size() + next->second.size(), search.fetch_bytes);
      if (!fits && !(is_first && bytes.empty())) break;
      bytes.append(next->second);
    }
    kafka::FetchResponse::PartitionData data;
    data.high_watermark = end;
    data.records = std::move(bytes);
    return data;
  }
};

}  // namespace

TEST_CASE("the time search finds the same timestamps as a linear scan") {
  for (unsigned seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    const auto below = [&](std::int64_t end) { return static_cast<std::int64_t>(random()) % end; };
    FetchedLog log;
    for (auto left = below(30); left > 0; --left) {
      if (below(3) == 0) log.end = log.end + below(50);
      const bool is_marker = below(4) == 0;
      log.append(is_marker ? 1 : 1 + below(5), static_cast<std::size_t>(below(3000)),
                 {.control = is_marker});
    }
    TimeSearch search{.id = {"orders", PartitionIndex(0)}};
    for (int i = 0; i < 20; ++i) search.wanted.emplace(below(log.end.value() + 5));
    RecordTimes expected;
    for (const Offset offset : search.wanted) {
      const auto first =
          std::ranges::find_if(log.records, [&](const auto& each) { return each.first >= offset; });
      if (first != log.records.end()) expected[{search.id, offset}] = first->second;
    }
    RecordTimes times;
    for (int fetches = 0; !search.wanted.empty(); ++fetches) {
      REQUIRE(fetches < 1000);
      const bool is_first = below(3) == 0;
      search.read(log.fetch(search, is_first), is_first, times);
    }
    REQUIRE(times == expected);
  }
}

TEST_CASE("a batch above the fetch size limit is read when its partition comes first") {
  FetchedLog log;
  log.append(1, kTimesResponseBytesMax);
  TimeSearch search{.wanted = {Offset(0)}};
  RecordTimes times;
  for (int i = 0; i < 10; ++i) search.read(log.fetch(search, false), false, times);
  REQUIRE(search.fetch_bytes == kTimesResponseBytesMax);
  REQUIRE(times.empty());
  search.read(log.fetch(search, true), true, times);
  REQUIRE(times.size() == 1);
}

TEST_CASE("a batch that decompresses beyond the limit ends the time search") {
  FetchedLog log;
  log.append(1, 100, {.compression = kafka::Compression::kZstd});
  log.append(1, 2000, {.compression = kafka::Compression::kZstd});
  TimeSearch search{.wanted = {Offset(0), Offset(1)}, .unpacked_bytes_max = 1000};
  RecordTimes times;
  search.read(log.fetch(search, true), true, times);
  REQUIRE(search.wanted.empty());
  REQUIRE(times.size() == 1);
}

}  // namespace millrace::cli
