#include "storage/writer/log_restart.h"

#include <algorithm>

#include "storage/whole_file.h"
#include "tests/unit/storage/directory_life.h"
#include "tests/unit/storage/runs.h"

namespace millrace::storage {
namespace {

using sim::DirectoryLife;
using sim::make_run;

const AssignedPartition kPartition{{TopicId(Uuid({1})), PartitionIndex(0)}, "orders", 5};
constexpr const char* kDirectory = "/d/orders-0";
const LogConfig kConfig{.segment_bytes = 400, .index_interval_bytes = 100};

DirectoryLife open(sim::SimFileSystem& files) {
  return {files, {kPartition}, kConfig};
}

void append(DirectoryLife& life, int count, std::int32_t epoch) {
  for (int i = 0; i < count; ++i) {
    const std::int64_t end = life.log().log_end().value();
    REQUIRE_OK(life.log().append_replicated(
        make_run({{.base = end, .epoch = epoch}, {.base = end + 1, .epoch = epoch}}),
        TimestampMs(1)));
    life.commit();
  }
}

std::vector<LeaderEpoch> epochs_in(sim::SimFileSystem& files, Log& log) {
  std::vector<LeaderEpoch> epochs;
  for (Offset next = log.log_start(); next < log.log_end();) {
    const auto plan = log.plan_read(next, log.log_end(), 1);
    REQUIRE_OK(plan);
    const auto read = read_now(files, **plan);
    REQUIRE_OK(read);
    epochs.push_back(kafka::read_batch_header(read->bytes.pieces()[0].view()).leader_epoch);
    next = read->next;
  }
  return epochs;
}

/// Cuts the power and empties the journal with another start: otherwise the journal would repair
/// what a test corrupts.
void empty_journal(sim::SimFileSystem& files) {
  files.power_cut();
  const DirectoryLife life = open(files);
  files.power_cut();
}

std::vector<std::string> names_with(sim::SimFileSystem& files, std::string_view part) {
  auto names = files.files();
  std::erase_if(names, [&](const std::string& name) { return name.find(part) == name.npos; });
  return names;
}

}  // namespace

TEST_CASE("restart: the log is empty at its new start, wherever that is") {
  for (const std::int64_t offset : {0, 5, 8, 20, 24, 1'000}) {
    CAPTURE(offset);
    sim::SimFileSystem files(1, {0, 0, 0});
    DirectoryLife::form(files);
    {
      DirectoryLife life = open(files);
      append(life, 10, 3);
      life.log().delete_records(Offset(6));
      life.checkpoint();
      append(life, 2, 3);
      Log& log = life.log();
      log.restart_at(Offset(offset));
      REQUIRE(log.truncating());
      REQUIRE(log.log_start() == Offset(offset));
      REQUIRE(log.log_end() == Offset(offset));
      REQUIRE(log.epochs().entries().empty());
      log.check_invariants();
      const auto run = make_run({{.base = offset, .epoch = 1}});
      REQUIRE_ERROR(log.append_replicated(run, TimestampMs(1)), ErrorCode::kStorageError);
      life.commit();
      REQUIRE_FALSE(log.truncating());
      append(life, 4, 1);  // an older epoch than before: the old log is gone
      REQUIRE(epochs_in(files, log) == std::vector<LeaderEpoch>(8, LeaderEpoch(1)));
      files.power_cut();
    }
    for (int start = 0; start < 2; ++start) {
      DirectoryLife life = open(files);
      REQUIRE_FALSE(life.log().corruption().has_value());
      REQUIRE(life.log().log_start() == Offset(offset));
      REQUIRE(epochs_in(files, life.log()) == std::vector<LeaderEpoch>(8, LeaderEpoch(1)));
      files.power_cut();
    }
  }
}

TEST_CASE("restart: a power cut at any call leaves the old log or the new one") {
  int old_logs = 0;
  int new_logs = 0;
  for (const std::int64_t offset : {3, 12, 500}) {
    for (std::uint64_t call = 0; call < 60; ++call) {
      CAPTURE(offset, call);
      sim::SimFileSystem files(call, {400, 200, 500});
      DirectoryLife::form(files);
      bool is_done = false;
      {
        DirectoryLife life = open(files);
        append(life, 6, 3);
        life.checkpoint();
        append(life, 2, 3);
        files.fail_call(call, ErrorCode::kIo, true);
        life.log().restart_at(Offset(offset));
        life.commit();
        is_done = !life.log().truncating();
        files.stop_failing();
        files.power_cut();
      }
      // The start after it may be interrupted too.
      if (call % 3 == 0) {
        files.fail_call(call / 3, ErrorCode::kIo, true);
        (void)LogDirectory::open(files, "/d", sim::kCluster, sim::kNode).has_value();
        files.stop_failing();
        files.power_cut();
      }
      DirectoryLife life = open(files);
      REQUIRE_FALSE(life.log().corruption().has_value());
      const bool is_new = life.log().log_start() == Offset(offset);
      REQUIRE((is_new || !is_done));
      REQUIRE(life.log().log_end() == Offset(is_new ? offset : 16));
      REQUIRE(epochs_in(files, life.log()) ==
              std::vector<LeaderEpoch>(is_new ? 0 : 16, LeaderEpoch(3)));
      (is_new ? new_logs : old_logs) += 1;
    }
  }
  REQUIRE(old_logs >= 3);
  REQUIRE(new_logs > 30);
}

TEST_CASE("restart: damage is known until then, and one generation of it is kept aside") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  for (int generation = 1; generation <= 3; ++generation) {
    CAPTURE(generation);
    std::vector<std::string> segments;
    {
      DirectoryLife life = open(files);
      append(life, 20, generation);
      life.checkpoint();
    }
    empty_journal(files);
    for (const auto& name : names_with(files, ".log")) {
      if (name.ends_with(".log") && files.size_of(name) > 0) segments.push_back(name);
    }
    const std::string damaged = segments.at(1);
    REQUIRE(files.flip_bit(damaged, 70, 1));
    REQUIRE_OK(files.remove_file(damaged.substr(0, damaged.size() - 4) + ".timeindex"));
    REQUIRE_OK(files.sync_directory(kDirectory));
    for (int start = 0; start < 3; ++start) {
      CAPTURE(start);
      const DirectoryLife life = open(files);
      REQUIRE(life.logs()[0]->corruption().has_value());
      REQUIRE(life.logs()[0]->corruption()->file == damaged);
      files.power_cut();
    }
    DirectoryLife life = open(files);
    const Offset end = life.log().acked_end();
    const auto behind = life.log().corruption()->behind.size();
    REQUIRE(behind > 0);
    life.log().restart_at(end);
    REQUIRE_FALSE(life.log().corruption().has_value());
    life.commit();
    REQUIRE_FALSE(life.log().truncating());
    const auto kept = names_with(files, ".log.damaged-");
    REQUIRE(kept.size() == behind + 1);
    REQUIRE(kept == names_with(files, ".log.damaged-" + std::to_string(generation)));
    REQUIRE(kept[0].starts_with(damaged));
    files.power_cut();
  }
}

TEST_CASE("restart: one overtakes another, and a truncation") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    append(life, 10, 3);
    Log& log = life.log();
    const auto cut = locate_truncation(files, log.plan_truncate(Offset(6), TimestampMs(1)));
    REQUIRE_OK(cut);
    REQUIRE(log.truncate(*cut));
    life.write();
    log.restart_at(Offset(100));
    life.write();
    auto round = life.writer().start_round();
    log.restart_at(Offset(50));
    life.write();
    round->run(run_in_order);
    life.writer().finish_round(std::move(round));
    sim::apply_file_changes(life.writer());
    life.write();
    REQUIRE(log.truncating());  // the operation that completed was superseded
    life.commit();
    REQUIRE_FALSE(log.truncating());
    append(life, 3, 1);
    files.power_cut();
  }
  DirectoryLife life = open(files);
  REQUIRE(life.log().log_start() == Offset(50));
  REQUIRE(life.log().log_end() == Offset(56));
}

TEST_CASE("restart: a full disk delays it, and fences nothing") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  DirectoryLife life = open(files);
  append(life, 10, 3);
  files.set_capacity(0);
  life.log().restart_at(Offset(100));
  life.commit();
  REQUIRE(life.log().truncating());
  life.checkpoint();
  REQUIRE_FALSE(life.writer().fenced().has_value());
  files.set_capacity(std::nullopt);
  REQUIRE(life.writer().wants_checkpoint());
  life.checkpoint();
  REQUIRE_FALSE(life.log().truncating());
  append(life, 1, 1);
  REQUIRE(life.log().durable_end() == Offset(102));
}

TEST_CASE("restart: an unreadable restart number removes no files") {
  sim::SimFileSystem files(1, {0, 0, 0});
  REQUIRE_OK(files.create_directory("/t-0"));
  REQUIRE(*restarts_done(files, "/t-0") == 0);
  REQUIRE_OK(restart_files(files, "/t-0", {{}, Offset(7), 3, kNoOffset}, DeletedFiles(files)));
  REQUIRE(*restarts_done(files, "/t-0") == 3);
  REQUIRE(*files.exists("/t-0/00000000000000000007.log"));
  REQUIRE_OK(replace_whole_file(files, "/t-0/restarts", as_bytes("x")));
  REQUIRE(*restarts_done(files, "/t-0") > 1'000'000);
}

}  // namespace millrace::storage
