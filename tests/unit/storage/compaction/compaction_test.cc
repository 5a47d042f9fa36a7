#include "storage/compaction/compaction.h"

#include <map>
#include <optional>
#include <string>

#include "base/random.h"
#include "proto/kafka/records/batch_builder.h"
#include "tests/support/free_pace.h"
#include "tests/unit/storage/directory_life.h"

namespace millrace::storage {
namespace {

using sim::DirectoryLife;
using sim::FreePace;

const AssignedPartition kPartition{{TopicId(Uuid({1})), PartitionIndex(0)}, "settings", 5};
const LogConfig kConfig{.segment_bytes = 600,
                        .index_interval_bytes = 100,
                        .compacts = true,
                        .min_dirty_ratio = 0.01,
                        .delete_retention_ms = 1'000};

using KeyValue = std::pair<std::string, std::optional<std::string>>;

kafka::ValidatedBatch batch_of(const std::vector<KeyValue>& records,
                               kafka::BatchOptions options = {},
                               TimestampMs timestamp = TimestampMs(1'000)) {
  kafka::BatchBuilder builder(options);
  for (const auto& [key, value] : records)
    builder.add(timestamp, as_bytes(key), value ? std::optional(as_bytes(*value)) : std::nullopt);
  const SharedBytes bytes = builder.build();
  return {*kafka::parse_batch_header(bytes.view()), bytes};
}

/// What a reader from the beginning sees.
std::map<Offset, KeyValue> read_all(sim::SimFileSystem& files, Log& log) {
  std::map<Offset, KeyValue> records;
  HeapMemory memory;
  for (Offset next = log.log_start(); next < log.log_end();) {
    const auto plan = log.plan_read(next, log.log_end(), 300);
    REQUIRE_OK(plan);
    const auto read = read_now(files, **plan, memory);
    REQUIRE_OK(read);
    REQUIRE(read->next > next);
    for (ByteView rest = read->bytes.pieces()[0].view(); !rest.empty();) {
      const auto header = kafka::read_batch_header(rest);
      std::vector<std::uint8_t> storage;
      const auto body = kafka::batch_body(header, rest, 1 << 20, storage);
      REQUIRE_OK(body);
      kafka::RecordReader reader(header, *body);
      kafka::RecordView record;
      for (;;) {
        const auto more = reader.next(record);
        REQUIRE_OK(more);
        if (!*more) break;
        const auto value =
            record.value ? std::optional<std::string>(as_text(*record.value)) : std::nullopt;
        records[record.offset] = {std::string(as_text(*record.key)), value};
      }
      rest = rest.subspan(header.total_bytes());
    }
    next = read->next;
  }
  return records;
}

/// Runs one compaction pass, as a node does. Returns false if it could not finish.
bool compact(sim::SimFileSystem& files, DirectoryLife& life, TimestampMs now,
             std::size_t key_map_bytes = 1 << 20) {
  Log& log = life.log();
  const Compactable what = log.compactor().compactable(now, log.log_end());
  if (!what.is_due(log.config())) return true;
  Compaction pass(log.compactor().begin_pass(what, log.log_end(), now), key_map_bytes);
  FreePace pace;
  for (;;) {
    const auto next = pass.run(files, pace);
    if (!next) {
      log.end_compaction(pass.number(), kNoOffset, now);
      return false;
    }
    if (!*next) break;
    if (!log.compactor().replace(**next)) return false;
    life.commit();
    if (log.compactor().is_replacing()) return false;
  }
  log.end_compaction(pass.number(), pass.end(), now);
  life.commit();
  return true;
}

void append(DirectoryLife& life, const std::vector<KeyValue>& records,
            const kafka::BatchOptions& options = {}, LeaderEpoch epoch = LeaderEpoch(1)) {
  REQUIRE_OK(
      life.log().append(batch_of(records, options), epoch, std::nullopt, TimestampMs(1'000)));
  life.commit();
}

TEST_CASE("compaction leaves the last value of each key at its offset") {
  sim::SimFileSystem files(1, {});
  DirectoryLife::form(files);
  DirectoryLife life(files, {kPartition}, kConfig);
  for (int i = 0; i < 30; ++i) {
    append(life, {{"a", "a" + std::to_string(i)}, {"b", "b" + std::to_string(i)}});
    if (i == 3) append(life, {{"once", "here"}});
    if (i == 5) append(life, {{"once", std::nullopt}});
  }
  life.log().roll();
  life.checkpoint();
  const Offset end = life.log().log_end();

  REQUIRE(compact(files, life, TimestampMs(1'000)));
  REQUIRE(life.log().log_end() == end);
  REQUIRE(life.log().compactor().state().compacted_end() == end);
  const std::map<Offset, KeyValue> expected{
      {Offset(13), {"once", std::nullopt}}, {Offset(60), {"a", "a29"}}, {Offset(61), {"b", "b29"}}};
  REQUIRE(read_all(files, life.log()) == expected);

  // The next pass removes the tombstone once it has been its key's only record for
  // delete.retention.ms.
  append(life, {{"a", "new"}});
  life.log().roll();
  life.checkpoint();
  REQUIRE(compact(files, life, TimestampMs(2'000)));
  const std::map<Offset, KeyValue> without{{Offset(61), {"b", "b29"}}, {Offset(62), {"a", "new"}}};
  REQUIRE(read_all(files, life.log()) == without);
  REQUIRE(life.log().compactor().state().marks.purged_end == Offset(14));
}

TEST_CASE("full segments are saved at once when compaction is due with them") {
  sim::SimFileSystem files(1, {});
  DirectoryLife::form(files);
  DirectoryLife life(files, {kPartition}, kConfig);
  append(life, {{"a", "1"}});
  const TimestampMs now(1'000);
  REQUIRE_FALSE(life.log().compactor().save_due_segments(now, Offset(1)));
  life.log().roll();
  append(life, {{"a", "2"}});
  REQUIRE(life.log().compactor().compactable(now, Offset(2)).segments == 0);
  REQUIRE_FALSE(life.log().compactor().save_due_segments(now, Offset(0)));  // not committed
  REQUIRE_FALSE(life.writer().wants_checkpoint());
  REQUIRE(life.log().compactor().save_due_segments(now, Offset(2)));
  life.write();
  REQUIRE(life.writer().wants_checkpoint());
  life.checkpoint();
  REQUIRE_FALSE(life.writer().wants_checkpoint());
  REQUIRE_FALSE(life.log().compactor().save_due_segments(now, Offset(2)));
  REQUIRE(life.log().compactor().compactable(now, Offset(2)).segments == 1);
}

TEST_CASE("compaction keeps apart what retention deletes at different times") {
  constexpr std::int64_t kDay = 86'400'000;
  const bool deletes = GENERATE(false, true);
  sim::SimFileSystem files(1, {});
  DirectoryLife::form(files);
  LogConfig config = kConfig;
  config.segment_bytes = 100'000;
  config.segment_ms = 2 * kDay;
  config.retention_ms = 7 * kDay;
  config.delete_by_retention = deletes;
  DirectoryLife life(files, {kPartition}, config);
  const auto write_day = [&](std::int64_t day) {
    kafka::BatchBuilder builder;
    for (const std::string& key : {std::string("every day"), "day " + std::to_string(day)})
      builder.add(TimestampMs(day * kDay), as_bytes(key), as_bytes("v"));
    const SharedBytes bytes = builder.build();
    REQUIRE_OK(life.log().append({*kafka::parse_batch_header(bytes.view()), bytes}, LeaderEpoch(1),
                                 std::nullopt, TimestampMs(day * kDay)));
    life.log().roll();
    life.checkpoint();
  };
  for (std::int64_t day = 1; day <= 10; ++day) write_day(day);
  REQUIRE(compact(files, life, TimestampMs(10 * kDay)));
  REQUIRE(life.log().segments().size() == (deletes ? 5 : 2));
  write_day(11);
  REQUIRE(compact(files, life, TimestampMs(11 * kDay)));
  REQUIRE(life.log().segments().size() == (deletes ? 5 : 2));  // the first ones do not grow
  REQUIRE(life.log().apply_retention(TimestampMs(12 * kDay), life.log().log_end()) == deletes);
  REQUIRE(life.log().log_start() == Offset(deletes ? 6 : 0));
}

TEST_CASE("compaction keeps what producers may send again and where epochs begin") {
  sim::SimFileSystem files(1, {});
  DirectoryLife::form(files);
  std::optional<DirectoryLife> life(std::in_place, files, std::vector{kPartition}, kConfig);
  kafka::BatchOptions producer;
  producer.producer_id = ProducerId(7);
  producer.producer_epoch = ProducerEpoch(0);
  for (int i = 0; i < 8; ++i) {
    producer.base_sequence = Sequence(i);
    append(*life, {{"k", "v"}}, producer, LeaderEpoch(i < 4 ? 1 : 3));
  }
  append(*life, {{"k", "last"}}, {}, LeaderEpoch(4));
  life->log().roll();
  life->checkpoint();
  REQUIRE(compact(files, *life, TimestampMs(1'000)));
  const std::map<Offset, KeyValue> expected{{Offset(8), {"k", "last"}}};
  REQUIRE(read_all(files, life->log()) == expected);
  const auto epochs = life->log().epochs().entries();

  // Check what the log recovers without its auxiliary files.
  life.reset();
  files.end_process();
  const std::string directory = "/d/settings-0/";
  for (const std::string& name : files.files()) {
    if (name.starts_with(directory) && !name.ends_with(".log") && !name.ends_with(".sum") &&
        !name.ends_with("metadata"))
      REQUIRE_OK(files.remove_file(name));
  }
  life.emplace(files, std::vector{kPartition}, kConfig);
  REQUIRE(life->log().epochs().entries() == epochs);
  producer.base_sequence = Sequence(4);
  const auto again = life->log().append(batch_of({{"k", "v"}}, producer), LeaderEpoch(4),
                                        std::nullopt, TimestampMs(1'000));
  REQUIRE_OK(again);
  REQUIRE(again->duplicate);
  REQUIRE(again->first_offset == Offset(4));
}

TEST_CASE("a damaged batch stops compaction and changes nothing") {
  sim::SimFileSystem files(1, {});
  DirectoryLife::form(files);
  DirectoryLife life(files, {kPartition}, kConfig);
  for (int i = 0; i < 20; ++i) append(life, {{"a", std::string(50, 'x')}});
  life.log().roll();
  life.checkpoint();
  const std::size_t segments = life.log().segments().size();
  const Compactable what =
      life.log().compactor().compactable(TimestampMs(1'000), life.log().log_end());
  Compaction pass(life.log().compactor().begin_pass(what, Offset(0), TimestampMs(1'000)), 1 << 20);
  const auto names = files.files();
  const std::string file = "/d/settings-0/00000000000000000000.log";
  const auto handle = files.open(file, OpenMode::kReadWrite);
  const std::array<std::uint8_t, 1> wrong{0xFF};
  const std::array<ByteView, 1> pieces{ByteView(wrong)};
  REQUIRE_OK((*handle)->write_at(200, pieces));
  FreePace pace;
  const auto stopped = pass.run(files, pace);
  REQUIRE_FALSE(stopped.has_value());
  REQUIRE(stopped.error().code == ErrorCode::kCorruptMessage);
  REQUIRE(stopped.error().message.find(file) != std::string::npos);
  REQUIRE(files.files() == names);
  REQUIRE(life.log().segments().size() == segments);
}

TEST_CASE("compaction without space leaves the old segments alone") {
  sim::SimFileSystem files(1, {});
  DirectoryLife::form(files);
  DirectoryLife life(files, {kPartition}, kConfig);
  for (int i = 0; i < 20; ++i) append(life, {{"a", std::to_string(i)}, {std::to_string(i), "x"}});
  life.log().roll();
  life.checkpoint();
  const auto before = read_all(files, life.log());
  const auto names = files.files();
  files.set_capacity(10);
  REQUIRE_FALSE(compact(files, life, TimestampMs(1'000)));
  REQUIRE(files.files() == names);
  REQUIRE(read_all(files, life.log()) == before);
  files.set_capacity(std::nullopt);
  REQUIRE(compact(files, life, TimestampMs(1'000)));
  REQUIRE(read_all(files, life.log()).size() == 21);
}

TEST_CASE("on a full disk compaction skips what does not fit, and keeps tombstones") {
  sim::SimFileSystem files(1, {});
  DirectoryLife::form(files);
  DirectoryLife life(files, {kPartition}, kConfig);
  const auto add_segment = [&](const std::vector<KeyValue>& records) {
    append(life, records);
    life.log().roll();
    life.checkpoint();
  };
  add_segment({{"large", std::string(450, 'x')}, {"old", "1"}});
  add_segment({{"gone", std::nullopt}, {"a", std::string(400, 'x')}});
  REQUIRE(compact(files, life, TimestampMs(1'000)));
  add_segment({{"a", "2"}, {"old", "2"}});
  const auto space = *files.space("/");
  files.set_capacity(space.total_bytes - space.free_bytes + 400);
  REQUIRE_FALSE(compact(files, life, TimestampMs(100'000)));
  const auto left = read_all(files, life.log());
  REQUIRE(left.contains(Offset(1)));  // its segment had no room
  REQUIRE(left.contains(Offset(2)));
  REQUIRE_FALSE(left.contains(Offset(3)));
}

/// What was written, and what has to be left of it.
struct Model {
  std::map<Offset, KeyValue> written;
  std::map<std::string, Offset> last;

  void add(Offset first, const std::vector<KeyValue>& records) {
    for (const auto& record : records) {
      written[first] = record;
      last[record.first] = first;
      first = first + 1;
    }
  }
  void cut(Offset end) {
    written.erase(written.lower_bound(end), written.end());
    last.clear();
    for (const auto& [offset, record] : written) last[record.first] = offset;
  }
  void check(const std::map<Offset, KeyValue>& read, const Log& log) const {
    std::map<std::string, Offset> seen;
    std::map<std::string, int> below;
    for (const auto& [offset, record] : read) {
      REQUIRE(written.at(offset) == record);
      seen[record.first] = offset;
      if (offset < log.compactor().state().compacted_end()) REQUIRE(++below[record.first] == 1);
    }
    for (const auto& [key, offset] : last) {
      const auto found = seen.find(key);
      const bool is_deleted = !written.at(offset).second;
      if (found == seen.end()) {
        INFO("key " << key << " at " << offset.value());
        REQUIRE(is_deleted);
        REQUIRE(offset < log.compactor().state().marks.purged_end);
      } else {
        REQUIRE(found->second == offset);
      }
    }
  }
};

/// A log that follows a leader, which may have other records than this one from some offset on.
class Follower {
 public:
  Follower(std::uint64_t seed, TimestampMs now) : random_(seed), now_(now), files_(seed, {}) {
    // Some segments are too far apart in time to become one.
    if (random_.chance(1, 2)) config_.segment_ms = 2'000;
    DirectoryLife::form(files_);
    life_.emplace(files_, std::vector{kPartition}, config_);
  }

  void produce() {
    std::vector<KeyValue> records;
    for (std::uint64_t i = random_.between(1, 4); i > 0; --i) {
      const std::string key = "k" + std::to_string(random_.below(12));
      records.emplace_back(key, random_.chance(1, 3)
                                    ? std::nullopt
                                    : std::optional("v" + std::to_string(random_.below(1'000))));
    }
    if (random_.chance(1, 20)) ++epoch_;
    kafka::BatchOptions options;
    options.base_offset = sent_.empty() ? Offset(0) : end_of(sent_.rbegin()->second);
    options.leader_epoch = LeaderEpoch(epoch_);
    if (random_.chance(1, 3)) options.compression = kafka::Compression::kLz4;
    sent_.emplace(options.base_offset, batch_of(records, options, now_).bytes);
    model_.add(options.base_offset, records);
    follow();
  }

  /// Appends all batches that the leader has and this log lacks.
  void follow() {
    for (auto next = sent_.lower_bound(life_->log().log_end()); next != sent_.end(); ++next) {
      REQUIRE_OK(life_->log().append_replicated(next->second, now_));
      life_->commit();
    }
  }

  /// An unclean election: the new leader lacks the records from some offset on.
  void lose_end() {
    Log& log = life_->log();
    if (log.log_end() == Offset(0)) return;
    auto from =
        sent_.lower_bound(Offset(static_cast<std::int64_t>(random_.below(log.log_end().value()))));
    if (from == sent_.end() || from == sent_.begin()) return;
    const Offset end = from->first;
    sent_.erase(from, sent_.end());
    ++epoch_;
    model_.cut(end);
    while (log.log_end() > end) {
      const auto cut = locate_truncation(files_, log.plan_truncate(end, now_));
      REQUIRE_OK(cut);
      static_cast<void>(log.truncate(*cut));
      life_->commit();
    }
  }

  void compact() {
    Log& log = life_->log();
    const Compactable what = log.compactor().compactable(now_, log.log_end());
    if (!what.is_due(log.config())) return;
    Compaction pass(log.compactor().begin_pass(what, log.log_end(), now_), KeyMap::kBytesMin);
    FreePace pace;
    for (;;) {
      const auto next = pass.run(files_, pace);
      if (random_.chance(1, 10)) lose_end();
      if (!next || !*next) {
        log.end_compaction(pass.number(), next ? pass.end() : kNoOffset, now_);
        return life_->commit();
      }
      if (!log.compactor().replace(**next))
        return log.end_compaction(pass.number(), kNoOffset, now_);
      if (random_.chance(1, 10)) lose_end();
      life_->commit();
    }
  }

  void crash_while_compacting() {
    files_.stop_at_call(random_.below(40));
    const auto sent = sent_;
    const Model model = model_;
    compact();
    // Records that were truncated meanwhile may be there after all: the leader has them, too.
    sent_ = sent;
    model_ = model;
    life_.reset();
    files_.stop_failing();
    random_.chance(1, 2) ? files_.power_cut() : files_.end_process();
    life_.emplace(files_, std::vector{kPartition}, config_);
    if (const auto& damage = life_->log().corruption()) FAIL(damage->file + ": " + damage->what);
    follow();
  }

  void step() {
    now_ = now_ + static_cast<std::int64_t>(random_.below(200));
    produce();
    if (random_.chance(1, 4)) life_->log().roll();
    if (random_.chance(1, 4)) life_->checkpoint();
    if (random_.chance(1, 30)) lose_end();
    if (random_.chance(1, 10)) compact();
    if (random_.chance(1, 10)) crash_while_compacting();
    follow();
    model_.check(read_all(files_, life_->log()), life_->log());
  }

 private:
  static Offset end_of(const SharedBytes& batch) {
    return kafka::read_batch_header(batch.view()).end_offset();
  }

  Random random_;
  TimestampMs now_;
  LogConfig config_ = kConfig;
  sim::SimFileSystem files_;
  std::optional<DirectoryLife> life_;
  std::int32_t epoch_ = 1;
  std::map<Offset, SharedBytes> sent_;  // by the leader
  Model model_;
};

TEST_CASE("crashes and truncations at any step of compaction lose nothing and bring nothing back",
          "[exhaustive]") {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    INFO("seed " << seed);
    Follower follower(seed, TimestampMs(1'000));
    for (int i = 0; i < 60; ++i) follower.step();
  }
}

}  // namespace
}  // namespace millrace::storage
