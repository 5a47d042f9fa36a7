#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <fstream>
#include <iterator>

#include "storage/whole_file.h"
#include "tests/support/recorded.h"
#include "tests/support/source_path.h"
#include "tests/unit/storage/directory_life.h"

/// A log directory as an earlier program left it at a power cut: tests/golden/disk/README.md.
namespace millrace::storage {
namespace {

using recorded::Pieces;
using sim::DirectoryLife;

const std::string kFolder = source_path("tests/golden/disk/");
constexpr std::size_t kJournalAlignment = 64;

const AssignedPartition kPartitions[] = {
    {{TopicId(Uuid({1})), PartitionIndex(0)}, "orders", 5},
    {{TopicId(Uuid({2})), PartitionIndex(3)}, "with-dash", 7},
};

const LogConfig kConfig{.segment_bytes = 600, .index_interval_bytes = 100};

DirectoryLife open(sim::SimFileSystem& files) {
  return {files, {std::begin(kPartitions), std::end(kPartitions)}, kConfig};
}

void append(DirectoryLife& life, std::size_t number, int count, std::int32_t epoch) {
  for (int i = 0; i < count; ++i) {
    Log& log = life.log(number);
    const std::int64_t end = log.log_end().value();
    REQUIRE_OK(log.append(
        sim::make_batch({.records = 1 + i % 3, .timestamp = 1'000 + end, .producer = 100 + end}),
        LeaderEpoch(epoch), std::nullopt, TimestampMs(4'000)));
    life.commit();
  }
}

/// Everything that a reader can learn of the logs.
std::string describe(sim::SimFileSystem& files, const DirectoryLife& life) {
  std::string text;
  for (const auto& log : life.logs()) {
    REQUIRE_FALSE(log->corruption().has_value());
    text +=
        fmt::format("{} start {} end {} producers {}\n", log->directory(), log->log_start().value(),
                    log->log_end().value(), log->producers().producers().size());
    for (const EpochEntry& entry : log->epochs().entries())
      text += fmt::format("  epoch {} from {}\n", entry.epoch.value(), entry.start_offset.value());
    for (Offset next = log->log_start(); next < log->log_end();) {
      const auto plan = log->plan_read(next, log->log_end(), 1);
      REQUIRE_OK(plan);
      const auto read = read_now(files, **plan);
      REQUIRE_OK(read);
      const auto header = kafka::read_batch_header(read->bytes.pieces()[0].view());
      text += fmt::format("  batch at {}, epoch {}, crc {:08x}\n", header.base_offset.value(),
                          header.leader_epoch.value(), header.crc);
      next = read->next;
    }
  }
  return text;
}

/// Logs whose records lie in saved segments, in unsaved ones, and in the journal alone, behind a
/// cut and a deletion. Returns what they hold.
std::string fill(sim::SimFileSystem& files) {
  DirectoryLife::form(files);
  DirectoryLife life = open(files);
  append(life, 0, 12, 1);
  append(life, 1, 5, 1);
  life.checkpoint();
  append(life, 0, 6, 2);
  life.truncate(Offset(20));
  append(life, 0, 8, 4);
  life.log(0).delete_records(Offset(9));
  append(life, 1, 6, 3);
  const std::string text = describe(files, life);
  files.power_cut();
  return text;
}

Pieces content_of(sim::SimFileSystem& files) {
  Pieces pieces;
  for (const std::string& path : files.files()) {
    auto bytes = read_whole_file(files, path);
    REQUIRE_OK(bytes);
    // Space that is not used yet.
    if (path.find("/journal.") != std::string::npos) {
      while (!(*bytes)->empty() && (*bytes)->back() == 0) (*bytes)->pop_back();
      (*bytes)->resize(((*bytes)->size() + kJournalAlignment - 1) / kJournalAlignment *
                       kJournalAlignment);
    }
    pieces.emplace_back(path, std::move(**bytes));
  }
  return pieces;
}

void restore(sim::SimFileSystem& files, const Pieces& pieces) {
  REQUIRE_OK(files.create_directory("/d"));
  for (const auto& partition : kPartitions)
    REQUIRE_OK(files.create_directory("/d/" + partition.directory_name()));
  for (const auto& [path, bytes] : pieces) {
    auto file = files.open(path, OpenMode::kCreateReadWrite);
    REQUIRE_OK(file);
    const std::array<ByteView, 1> content{ByteView(bytes)};
    REQUIRE_OK((*file)->write_at(0, content));
  }
}

/// What the recorded logs hold, as text that was recorded with them.
std::string recorded_text(const std::string& path, const std::string& now) {
  std::ifstream file(path);
  if (!file && std::getenv("MILLRACE_RECORD") != nullptr) {
    std::ofstream(path) << now;
    return now;
  }
  return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

TEST_CASE("recorded log directories open whole") {
  const std::string name = "log_directory_1";
  sim::SimFileSystem now(1, {0, 0, 0});
  const std::string text = fill(now);
  const Pieces then = recorded::read_or_record(kFolder + name + ".golden", content_of(now));
  REQUIRE(then.size() > 10);
  sim::SimFileSystem files(2, {0, 0, 0});
  restore(files, then);
  const DirectoryLife life = open(files);
  REQUIRE(describe(files, life) == recorded_text(kFolder + name + ".txt", text));
}

}  // namespace millrace::storage
