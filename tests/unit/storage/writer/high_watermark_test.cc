#include "storage/checkpoint_file.h"
#include "storage/whole_file.h"
#include "tests/unit/storage/directory_life.h"
#include "tests/unit/storage/runs.h"

namespace millrace::storage {
namespace {

using sim::DirectoryLife;
using sim::make_run;

const AssignedPartition kPartition{{TopicId(Uuid({1})), PartitionIndex(0)}, "orders", 5};

DirectoryLife open(sim::SimFileSystem& files) {
  return {files, {kPartition}, {.segment_bytes = 400, .index_interval_bytes = 100}};
}

void append(DirectoryLife& life, int count) {
  for (int i = 0; i < count; ++i) {
    const std::int64_t end = life.log().log_end().value();
    REQUIRE_OK(life.log().append_replicated(make_run({{.base = end}}), TimestampMs(1)));
    life.commit();
  }
}

/// The value that the next start finds in the file.
std::optional<Offset> noted(sim::SimFileSystem& files) {
  const auto bytes = read_whole_file(files, std::string("/d") + kHighWatermarkFile);
  REQUIRE_OK(bytes);
  REQUIRE(bytes->has_value());
  const auto all = parse_partition_offsets(as_text(**bytes), kHighWatermarkVersion);
  REQUIRE_OK(all);
  const auto own = all->find(kPartition.id);
  return own == all->end() ? std::nullopt : std::optional(own->second);
}

}  // namespace

TEST_CASE("high watermark: the next life knows it, once a checkpoint has written it") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    REQUIRE(life.log().checkpointed_high_watermark() == Offset(0));
    append(life, 10);
    life.log().note_high_watermark(Offset(8));
    REQUIRE(life.log().take_ops().empty());  // a high watermark alone causes no write
    append(life, 1);
    REQUIRE_FALSE(noted(files).has_value());
    life.checkpoint();
    REQUIRE(noted(files) == Offset(8));
    files.power_cut();
  }
  DirectoryLife life = open(files);
  REQUIRE(life.log().checkpointed_high_watermark() == Offset(8));
  life.log().note_high_watermark(Offset(100));  // no more than there is
  life.log().close();
  life.checkpoint();
  REQUIRE(noted(files) == Offset(11));
}

TEST_CASE("high watermark: is lowered before truncated offsets can be written again") {
  const bool by_restart = GENERATE(false, true);
  CAPTURE(by_restart);
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    append(life, 10);
    life.log().note_high_watermark(Offset(9));
    life.checkpoint();
    append(life, 1);
    life.checkpoint();
    REQUIRE(noted(files) == Offset(9));
    if (by_restart) {
      life.log().restart_at(Offset(5));
      life.commit();
    } else {
      life.truncate(Offset(5));
    }
    REQUIRE(noted(files) == Offset(5));
    append(life, 10);
    files.power_cut();
  }
  DirectoryLife life = open(files);
  REQUIRE(life.log().log_end() == Offset(15));
  REQUIRE(life.log().checkpointed_high_watermark() == Offset(5));
}

TEST_CASE("high watermark: a replica that returns does not inherit that of the one that left") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    append(life, 10);
    life.log().note_high_watermark(Offset(8));
    append(life, 1);
    life.checkpoint();
    life.writer().remove_log(kPartition.id);
    life.commit();
    REQUIRE_OK(life.directory().delete_partitions(life.writer().take_removed_logs()));
    life.create_again(kPartition);
    append(life, 10);
    files.power_cut();
  }
  REQUIRE(noted(files) == Offset(8));
  DirectoryLife life = open(files);
  REQUIRE(life.log().log_end() == Offset(10));
  REQUIRE(life.log().checkpointed_high_watermark() == Offset(0));
}

TEST_CASE("a fully truncated log remembers the markers below its start") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  DirectoryLife life = open(files);
  life.log().restart_at(Offset(50), 2);
  life.write();
  REQUIRE(life.log().lowest_fetch_offset() == Offset(48));
  life.log().restart_at(Offset(50));
  life.write();
  REQUIRE(life.log().lowest_fetch_offset() == Offset(48));
  life.log().restart_at(Offset(60));
  REQUIRE(life.log().lowest_fetch_offset() == Offset(60));
}

TEST_CASE("high watermark: a restart higher up does not raise that of the old log") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    append(life, 10);
    life.log().restart_at(Offset(50));
    life.log().note_high_watermark(Offset(50));
    life.write();
    auto checkpoint = life.writer().start_checkpoint();
    checkpoint->run(run_in_order);
    life.writer().finish_checkpoint(std::move(checkpoint));
    files.power_cut();
  }
  DirectoryLife life = open(files);
  REQUIRE(life.log().log_end() == Offset(10));
  REQUIRE(life.log().checkpointed_high_watermark() == Offset(0));
}

TEST_CASE("high watermark: what is wrong with the file costs nothing but the value") {
  sim::SimFileSystem files(1, {0, 0, 0});
  DirectoryLife::form(files);
  {
    DirectoryLife life = open(files);
    append(life, 10);
    files.power_cut();
  }
  const std::string path = std::string("/d") + kHighWatermarkFile;
  const std::string other = TopicId(Uuid({4})).to_string();
  const std::string own = kPartition.id.topic_id.to_string();
  struct Case {
    std::string text;
    std::int64_t expected;
    bool is_fault;
  };
  const Case cases[] = {
      {"0\n1\n" + own + " 0 7\n", 7, false},
      {"0\n1\n" + own + " 0 70\n", 10, false},
      {"0\n1\n" + other + " 0 7\n", 0, false},  // an earlier topic of this name
      {"0\n1\norders 0 7\n", 0, true},
      {"0\n2\n" + own + " 0 7\n", 0, true},
      {"", 0, true},
  };
  for (const Case& each : cases) {
    CAPTURE(each.text);
    REQUIRE_OK(replace_whole_file(files, path, as_bytes(each.text)));
    DirectoryLife life = open(files);
    REQUIRE(life.log().checkpointed_high_watermark() == Offset(each.expected));
    REQUIRE(life.directory().high_watermark_fault().has_value() == each.is_fault);
    files.power_cut();
  }
  REQUIRE_OK(files.remove_file(path));
  DirectoryLife life = open(files);
  REQUIRE(life.log().checkpointed_high_watermark() == Offset(0));
}

}  // namespace millrace::storage
