#include <map>
#include <set>
#include <string>

#include "base/random.h"
#include "proto/kafka/records/batch_builder.h"
#include "storage/log/log.h"
#include "tests/support/catch.h"
#include "tests/support/free_pace.h"
#include "tests/support/log_driver.h"

/// What a log knows of transactions, beside a list of everything that was written.
namespace millrace::storage {
namespace {

const LogConfig kCompacted{
    .segment_bytes = 1'000, .compacts = true, .min_dirty_ratio = 0.01, .delete_retention_ms = 0};

struct TransactionalLog {
  /// One record or marker; its offset is its place in `written`.
  struct Written {
    std::int64_t producer;
    std::string key;  // empty: a marker
    bool is_commit = false;
  };

  explicit TransactionalLog(const LogConfig& config) : driver(config) {}

  void append(const Written& one) {
    const kafka::ProducerIdAndEpoch producer{ProducerId(one.producer), ProducerEpoch(0)};
    kafka::BatchBuilder builder(
        {.producer_id = producer.id, .producer_epoch = producer.epoch, .transactional = true});
    builder.add(driver.now, as_bytes(one.key), as_bytes("v"));
    const SharedBytes bytes =
        one.key.empty() ? kafka::build_marker({producer, one.is_commit, LeaderEpoch(0)}, driver.now)
                        : builder.build();
    REQUIRE_OK(driver.log().append({kafka::read_batch_header(bytes.view()), bytes}, driver.epoch,
                                   std::nullopt, driver.now));
    written.push_back(one);
  }

  /// Null while its transaction is open.
  [[nodiscard]] const Written* marker_of(std::size_t offset) const {
    for (std::size_t at = offset; at < written.size(); ++at) {
      if (written[at].key.empty() && written[at].producer == written[offset].producer)
        return &written[at];
    }
    return nullptr;
  }

  void compact() {
    Log& log = driver.log();
    driver.checkpoint();
    const Compactable what = log.compactor().compactable(driver.now, log.log_end());
    if (what.segments == 0) return;
    Compaction pass(log.compactor().begin_pass(what, log.log_end(), driver.now), 1 << 20);
    sim::FreePace pace;
    for (auto next = pass.run(driver.disk(), pace); next.value();
         next = pass.run(driver.disk(), pace)) {
      REQUIRE(log.compactor().replace(**next));
      driver.commit();
    }
    log.end_compaction(pass.number(), pass.end(), driver.now);
    driver.now = driver.now + 1;
  }

  /// The offsets that a consumer with read_committed shows. Like KafkaJS, it takes at most one
  /// aborted transaction for each record, in the listed order.
  std::set<std::size_t> read_committed() {
    Log& log = driver.log();
    std::set<std::size_t> shown;
    const Offset end = log.last_stable_offset(log.log_end());
    for (Offset next = log.log_start(); next < end;) {
      const ReadPlan plan = *log.plan_read(next, end, 400).value();
      const ReadResult read = read_now(driver.disk(), plan).value();
      std::vector<AbortedTransaction> listed = aborted_in(log.producers(), plan, read);
      std::set<ProducerId> aborted;
      const std::vector<std::uint8_t> bytes = read.bytes.flatten();
      for (ByteView rest(bytes); !rest.empty();) {
        const auto header = kafka::read_batch_header(rest);
        if (header.record_count > 0 && !listed.empty() &&
            listed.front().first_offset <= header.base_offset) {
          aborted.insert(listed.front().producer);
          listed.erase(listed.begin());
        }
        const auto marker = kafka::read_marker(header, rest.first(header.total_bytes()));
        if (marker && !marker->is_commit) aborted.erase(header.producer_id);
        if (!header.is_control() && header.record_count > 0 &&
            !aborted.contains(header.producer_id))
          shown.insert(static_cast<std::size_t>(header.base_offset.value()));
        rest = rest.subspan(header.total_bytes());
      }
      REQUIRE(read.next > next);
      next = read.next;
    }
    return shown;
  }

  void check() {
    driver.commit();
    std::size_t stable = 0;
    std::set<std::size_t> committed;
    std::map<std::string, std::size_t> last;
    for (; stable < written.size() && marker_of(stable) != nullptr; ++stable) {
      if (written[stable].key.empty() || !marker_of(stable)->is_commit) continue;
      committed.insert(stable);
      last[written[stable].key] = stable;
    }
    REQUIRE(driver.log().last_stable_offset(driver.log().log_end()) ==
            Offset(static_cast<std::int64_t>(stable)));
    const std::set<std::size_t> shown = read_committed();
    REQUIRE(std::ranges::includes(committed, shown));
    if (!driver.log().config().compacts) REQUIRE(shown == committed);
    for (const auto& [key, offset] : last) REQUIRE(shown.contains(offset));
  }

  std::size_t count_files(std::string_view suffix) {
    const auto names = driver.disk().list(sim::LogDriver::kDirectory).value();
    return static_cast<std::size_t>(
        std::ranges::count_if(names, [&](const auto& name) { return name.ends_with(suffix); }));
  }

  sim::LogDriver driver;
  std::vector<Written> written;
};

TEST_CASE("read_committed shows what was committed, over restarts, truncations and compaction") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const bool compacts = seed % 2 == 0;
    TransactionalLog t(compacts ? kCompacted : LogConfig{.segment_bytes = 1'000});
    for (int round = 0; round < 12; ++round) {
      for (int i = 0; i < 25; ++i)
        t.append({random.between(1, 3), random.chance(1, 3) ? "" : std::to_string(random.below(6)),
                  random.chance(1, 2)});
      t.check();
      if (random.chance(1, 3)) REQUIRE_OK(t.driver.reopen());
      if (compacts) {
        t.compact();
      } else if (random.chance(1, 2)) {
        t.written.resize(t.written.size() - random.below(25));
        t.driver.truncate(Offset(std::ssize(t.written)));
      }
      t.check();
    }
  }
}

TEST_CASE("compaction removes aborted records, and later their markers") {
  TransactionalLog t(kCompacted);
  for (int i = 0; i < 100; ++i) {
    t.append({1, "key"});
    t.append({1, "", i == 0});
    if (i % 20 == 19) t.compact();
  }
  t.check();
  REQUIRE(t.driver.read(Offset(0))->size() < 70);
  REQUIRE(t.driver.log().compactor().state().marks.purged_end > Offset(100));
  REQUIRE(t.driver.log().producers().aborted().unfiled().size() < 50);
}

TEST_CASE("a marker goes a pass after its records, and raises the mark that copies compare") {
  TransactionalLog t(kCompacted);
  const auto has = [&](std::int64_t offset) {
    return t.driver.read(Offset(offset))->front().header.base_offset == Offset(offset);
  };
  const auto write_and_compact = [&] {
    for (int i = 0; i < 20; ++i) {
      t.append({1, "busy"});
      t.append({1, "", true});
    }
    t.compact();
  };
  t.append({1, "first"});
  t.append({1, "quiet"});
  t.append({1, "first"});
  t.append({1, "", true});
  for (int pass = 0; pass < 4; ++pass) write_and_compact();
  t.append({1, "quiet"});
  t.append({1, "first"});
  write_and_compact();
  REQUIRE_FALSE(has(2));
  REQUIRE(has(3));
  const Offset copied = t.driver.log().compactor().state().marks.purged_end;
  REQUIRE(copied > Offset(3));
  write_and_compact();
  REQUIRE_FALSE(has(3));
  REQUIRE(t.driver.log().compactor().state().marks.has_lost_deletions_for(Offset(3), copied));
  t.check();
}

TEST_CASE("many aborted transactions go into files, which the log can do without") {
  TransactionalLog t({.segment_bytes = 50'000});
  for (std::size_t i = 0; i < 2 * kAbortedFileEntries + 10; ++i) {
    t.append({1, "key"});
    t.append({1, "", i == 3});
  }
  t.driver.commit();
  t.driver.log().checkpoint();
  t.driver.checkpoint();
  REQUIRE(t.count_files(kAbortedFileSuffix) == 2);
  const AbortedFile first = t.driver.log().producers().aborted().files().front();
  if (GENERATE(false, true))
    REQUIRE_OK(t.driver.disk().remove_file(first.path(sim::LogDriver::kDirectory)));
  REQUIRE_OK(t.driver.reopen());
  REQUIRE(t.read_committed() == std::set<std::size_t>{6});
  t.driver.log().delete_records(t.driver.log().log_end());
  t.driver.checkpoint();
  REQUIRE(t.driver.log().producers().aborted().empty());
  REQUIRE(t.count_files(kAbortedFileSuffix) == 0);
}

TEST_CASE("a transaction holds the last stable offset until its marker is committed") {
  TransactionalLog t({.producers_max = 1, .producer_expiry_ms = 1});
  t.append({1, "key"});
  t.append({2, "key"});
  t.driver.log().expire_producers(TimestampMs(1'000'000));
  t.append({1, "", true});
  REQUIRE(t.driver.log().last_stable_offset(Offset(2)) == Offset(0));
  REQUIRE(t.driver.log().last_stable_offset(Offset(3)) == Offset(1));
}

TEST_CASE("a marker that a full disk has refused leaves its transaction open") {
  TransactionalLog t({});
  t.append({1, "key"});
  t.driver.commit();
  t.append({1, "", false});
  Log& log = t.driver.log();
  log.on_write_failed({.log = std::get<AppendOp>(log.take_ops().front()).log,
                       .error = {ErrorCode::kNoSpace, "full"},
                       .good_end = Offset(1)});
  REQUIRE(log.last_stable_offset(Offset(1)) == Offset(0));
  REQUIRE(log.producers().aborted().empty());
}

}  // namespace
}  // namespace millrace::storage
