#include "storage/log/recent_batches.h"

#include "base/random.h"
#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

/// A log whose files can be read only by waiting for the disk, so that read_from_memory() succeeds
/// only with the RecentBatches.
struct RecentLog {
  explicit RecentLog(RecentBatches& recent) {
    driver.log().use_recent_batches(recent, true);
    driver.disk().has_page_cache = false;
  }
  ReadPlan plan(Offset from, Offset limit = Offset(INT64_MAX), std::size_t max_bytes = 1 << 20) {
    return driver.log().plan_read(from, limit, max_bytes).value().value();
  }
  bool has_in_memory(std::int64_t from) {
    return driver.log().read_from_memory(plan(Offset(from)), memory).has_value();
  }

  sim::LogDriver driver;
  HeapMemory memory;
};

TEST_CASE("recent batches: a read equals that of the file, while the ring wraps") {
  Random random(1);
  RecentBatches recent(5'000);
  RecentLog first(recent);
  RecentLog second(recent);
  int hits = 0;
  int misses = 0;
  for (int step = 0; step < 600; ++step) {
    RecentLog& each = random.chance(2, 3) ? first : second;
    Log& log = each.driver.log();
    each.driver.put({.records = 1 + static_cast<int>(random.below(3)),
                     .value_bytes = random.below(200),
                     .fill = static_cast<char>('a' + step % 26)});
    if (random.chance(1, 40)) log.roll();
    each.driver.commit();
    if (random.chance(1, 30) && log.log_end() > Offset(9)) each.driver.truncate(log.log_end() - 4);
    const Offset from = std::max(Offset(0), log.log_end() - random.between(1, 20));
    ReadPlan plan = each.plan(from, from + random.between(1, 20), 1 + random.below(2'000));
    if (random.chance(1, 5)) plan.first_batch_bytes_max = 200;
    const auto read = log.read_from_memory(plan, each.memory);
    ++(read ? hits : misses);
    if (!read) continue;
    const ReadResult expected = read_now(each.driver.disk(), plan).value();
    CAPTURE(step);
    REQUIRE(read->bytes == expected.bytes);
    REQUIRE(read->next == expected.next);
  }
  REQUIRE(hits > 100);
  REQUIRE(misses > 100);
}

TEST_CASE("recent batches: what a read cannot reach") {
  RecentBatches recent(1 << 20);
  RecentLog log(recent);
  log.driver.put();
  log.driver.put();
  REQUIRE(log.has_in_memory(0));
  SECTION("the batches before a large one") {
    log.driver.put({.value_bytes = RecentBatches::kBatchBytesMax});
    log.driver.put();
    REQUIRE(log.has_in_memory(3));
  }
  SECTION("the batches before one that was appended without filling") {
    log.driver.log().use_recent_batches(recent, false);
    log.driver.put();
  }
  SECTION("a closed segment, which compaction may change") {
    log.driver.log().roll();
    log.driver.put();
    REQUIRE(log.has_in_memory(2));
  }
  SECTION("a truncated log") {
    log.driver.truncate(Offset(1));
  }
  SECTION("more batches than the limit") {
    for (std::size_t i = 1; i < RecentBatches::kBatchesPerReadMax; ++i) log.driver.put();
    REQUIRE(log.has_in_memory(1));
  }
  REQUIRE_FALSE(log.has_in_memory(0));
}

}  // namespace
}  // namespace millrace::storage
