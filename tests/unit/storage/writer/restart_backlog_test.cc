#include <algorithm>

#include "tests/unit/storage/directory_life.h"
#include "tests/unit/storage/runs.h"

namespace millrace::storage {
namespace {

using sim::DirectoryLife;

constexpr std::size_t kRestarts = 5 * kShrinkingLogsMax;
constexpr Offset kNewStart(100);

/// The last log is the only one that does not restart.
DirectoryLife open(sim::SimFileSystem& files, std::size_t restarts = kRestarts) {
  std::vector<AssignedPartition> partitions;
  for (std::int32_t index = 0; partitions.size() <= restarts; ++index)
    partitions.push_back({{TopicId(Uuid({1})), PartitionIndex(index)}, "orders", 5});
  return {files, partitions};
}

void append(Log& log, std::size_t bytes = 10) {
  REQUIRE_OK(log.append_replicated(
      sim::make_run({{.base = log.log_end().value(), .value_bytes = bytes}}), TimestampMs(1)));
}

void request_restarts(DirectoryLife& life) {
  for (const auto& log : life.logs()) append(*log);
  life.commit();
  for (std::size_t index = 0; index + 1 < life.logs().size(); ++index)
    life.log(index).restart_at(kNewStart);
  life.write();
}

std::size_t unfinished_restarts(const DirectoryLife& life) {
  return static_cast<std::size_t>(std::ranges::count_if(life.logs(), &Log::truncating));
}

void run_round(DirectoryLife& life) {
  life.write();
  if (auto round = life.writer().start_round()) {
    round->run(run_in_order);
    life.writer().finish_round(std::move(round));
    sim::apply_file_changes(life.writer());
  }
  life.write();
}

void run_checkpoint_beside_rounds(DirectoryLife& life) {
  auto checkpoint = life.writer().start_checkpoint();
  if (checkpoint == nullptr) return;  // the directory is fenced
  life.commit();
  checkpoint->run(run_in_order);
  life.writer().finish_checkpoint(std::move(checkpoint));
  sim::apply_file_changes(life.writer());
  life.write();
}

}  // namespace

TEST_CASE("restart backlog: appends become durable between the restarts") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  DirectoryLife life = open(files);
  request_restarts(life);
  Log& other = life.log(kRestarts);
  for (std::size_t left = kRestarts; left > 0; left -= kShrinkingLogsMax) {
    REQUIRE(unfinished_restarts(life) == left);
    append(other);
    run_round(life);
    REQUIRE(other.durable_end() == other.log_end());
  }
  REQUIRE(unfinished_restarts(life) == 0);
  REQUIRE(life.writer().idle());
}

TEST_CASE("restart backlog: rounds continue beside a batch, which delays only its own logs") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  DirectoryLife life = open(files, 1);
  request_restarts(life);
  auto round = life.writer().start_round();
  round->run(run_in_order);
  life.writer().finish_round(std::move(round));
  auto batch = life.writer().start_file_changes();
  REQUIRE(batch);
  REQUIRE_FALSE(life.writer().start_checkpoint());
  life.log(0).restart_at(kNewStart + 1);
  append(life.log(1));
  life.commit();
  REQUIRE(life.log(1).durable_end() == Offset(2));
  batch->run(run_in_order);
  life.writer().finish_file_changes(std::move(batch));
  life.commit();
  REQUIRE(unfinished_restarts(life) == 0);
  REQUIRE(life.log(0).log_start() == kNewStart + 1);
}

TEST_CASE("restart backlog: restarts do not accumulate during a checkpoint") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  DirectoryLife life = open(files);
  request_restarts(life);
  run_checkpoint_beside_rounds(life);
  REQUIRE(unfinished_restarts(life) == kRestarts - kShrinkingLogsMax);
  life.commit();
  REQUIRE(unfinished_restarts(life) == 0);
}

TEST_CASE("restart backlog: a checkpoint for an index waits for the restarts") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  DirectoryLife life = open(files);
  request_restarts(life);
  life.log(kRestarts).roll();
  life.log(kRestarts).save_and_shrink_index();
  life.write();
  REQUIRE_FALSE(life.writer().wants_checkpoint());
  life.commit();
  REQUIRE(life.writer().wants_checkpoint());
}

TEST_CASE("restart backlog: a checkpoint waits only until the journal file is half full") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  DirectoryLife life = open(files);
  for (int round = 0; !life.writer().wants_checkpoint(); ++round) {
    REQUIRE(round < 50);
    append(life.log(kRestarts), kJournalBytesMin / 50);
    life.commit();
  }
  request_restarts(life);
  for (int round = 0; round < 3; ++round) {  // each fills a fifth of the file
    if (round < 2) REQUIRE_FALSE(life.writer().wants_checkpoint());
    append(life.log(kRestarts), kJournalBytesMin / 10);
    run_round(life);
  }
  REQUIRE(unfinished_restarts(life) > kShrinkingLogsMax);
  REQUIRE(life.writer().wants_checkpoint());
}

TEST_CASE("restart backlog: a checkpoint retries the restarts that lacked space") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  DirectoryLife life = open(files);
  request_restarts(life);
  files.set_capacity(0);
  life.commit();
  REQUIRE(unfinished_restarts(life) == kRestarts);
  files.set_capacity(std::nullopt);
  REQUIRE(life.writer().wants_checkpoint());
  life.checkpoint();
  life.commit();
  REQUIRE(unfinished_restarts(life) == 0);
}

TEST_CASE("restart backlog: a power cut at any call leaves each log old or new") {
  constexpr std::size_t kFewRestarts = 12;
  bool has_finished = false;
  for (std::uint64_t call = 0; !has_finished; ++call) {
    CAPTURE(call);
    REQUIRE(call < 2'000);
    sim::SimFileSystem files(call, {400, 200, 500});
    DirectoryLife::form(files);
    std::vector<bool> is_reported;
    {
      DirectoryLife life = open(files, kFewRestarts);
      request_restarts(life);
      files.fail_call(call, ErrorCode::kIo, true);
      run_checkpoint_beside_rounds(life);
      life.commit();
      for (const auto& log : life.logs()) is_reported.push_back(!log->truncating());
      has_finished = unfinished_restarts(life) == 0;
      files.stop_failing();
      files.power_cut();
    }
    DirectoryLife life = open(files, kFewRestarts);
    for (std::size_t index = 0; index < kFewRestarts; ++index) {
      const Log& log = life.log(index);
      const bool is_new = is_reported[index] || log.log_start() == kNewStart;
      REQUIRE_FALSE(log.corruption().has_value());
      REQUIRE(log.log_start() == (is_new ? kNewStart : Offset(0)));
      REQUIRE(log.log_end() == (is_new ? kNewStart : Offset(1)));
    }
  }
}

}  // namespace millrace::storage
