#include "storage/writer/directory_writer.h"

#include "storage/journal_redo.h"
#include "storage/whole_file.h"
#include "storage/writer/merge_appends.h"
#include "storage/writer/space_reserve.h"
#include "tests/support/catch.h"
#include "tests/support/sim_file_system.h"

namespace millrace::storage {
namespace {

/// A writer with one log at /d/t-0 and its first segment.
struct Fixture {
  sim::SimFileSystem files{1, {0, 0, 0}};  // what is not synced is lost
  TopicPartitionId id{TopicId(Uuid({7})), PartitionIndex(0)};
  std::shared_ptr<SegmentFiles> segment =
      std::make_shared<SegmentFiles>(SegmentFiles{"/d/t-0", Offset(0), nullptr});
  std::unique_ptr<DirectoryWriter> writer;
  std::uint64_t position = 0;
  std::int64_t end = 0;

  Fixture() {
    REQUIRE_OK(files.create_directory("/d"));
    REQUIRE_OK(files.create_directory("/d/t-0"));
    REQUIRE_OK(files.sync_directory("/d"));
    REQUIRE_OK(files.sync_directory("/"));
    auto journal = Journal::create(files, "/d", kJournalBytesMin);
    REQUIRE_OK(journal);
    writer = std::make_unique<DirectoryWriter>(files, "/d", std::move(*journal));
    writer->add_log({id, "t", "/d/t-0", Offset(0), Offset(0)});
    writer->submit(CreateSegmentOp{{id, 0}, segment, 0});
  }

  AppendOp append(std::size_t bytes, Durability durability = Durability::kFsync,
                  std::uint32_t generation = 0) {
    AppendOp op{{id, generation},
                segment,
                position,
                BytesChain(SharedBytes::own(std::vector<std::uint8_t>(bytes, 'b'))),
                {{static_cast<std::uint32_t>(position), 1}},
                Offset(++end),
                LeaderEpoch(0),
                durability};
    position += bytes;
    return op;
  }

  bool round() {
    auto round = writer->start_round();
    if (!round) return false;
    round->run(run_in_order);
    writer->finish_round(std::move(round));
    return true;
  }
};

template <class Event>
std::vector<Event> only(const std::vector<WriterEvent>& events) {
  std::vector<Event> found;
  for (const auto& event : events) {
    if (const auto* wanted = std::get_if<Event>(&event)) found.push_back(*wanted);
  }
  return found;
}

TEST_CASE("written comes at once, durable only after the round, and then it is in the journal") {
  Fixture f;
  f.writer->submit(f.append(100));
  f.writer->submit(f.append(100));
  auto events = f.writer->take_events();
  REQUIRE(only<LogWritten>(events).back().end_offset == Offset(2));
  REQUIRE(only<LogDurable>(events).empty());
  REQUIRE(f.round());
  REQUIRE(only<LogDurable>(f.writer->take_events()).back().end_offset == Offset(2));
  REQUIRE(f.writer->counters().journal_rounds == 1);
  f.files.power_cut();
  const auto journal = read_journal(f.files, "/d");
  REQUIRE_OK(journal);
  REQUIRE(journal->records.back().ends[0].end == Offset(2));
  REQUIRE(journal->records.back().extents.size() == 2);
}

TEST_CASE("a large write syncs its file; the journal has its end and sum alone") {
  Fixture f;
  f.writer->submit(f.append(kJournalBytesPerFileMax + 1));
  REQUIRE(f.round());
  f.files.power_cut();
  REQUIRE(f.files.size_of("/d/t-0/00000000000000000000.log") == kJournalBytesPerFileMax + 1);
  const auto journal = read_journal(f.files, "/d");
  REQUIRE_OK(journal);
  REQUIRE(journal->records.back().extents.empty());
  REQUIRE(journal->records.back().sums.size() == 1);
}

TEST_CASE("what is appended while a round is out belongs to the next") {
  Fixture f;
  f.writer->submit(f.append(100));
  auto round = f.writer->start_round();
  REQUIRE(round);
  f.writer->submit(f.append(100));
  REQUIRE_FALSE(f.writer->start_round());
  round->run(run_in_order);
  f.writer->finish_round(std::move(round));
  REQUIRE(only<LogDurable>(f.writer->take_events()).back().end_offset == Offset(1));
  REQUIRE(f.round());
  REQUIRE(only<LogDurable>(f.writer->take_events()).back().end_offset == Offset(2));
}

TEST_CASE("partitions that grow side by side start their write-back one after the other") {
  constexpr std::int32_t kPartitions = 12;
  constexpr std::uint64_t kBytes = 16 << 10;
  Fixture f;
  std::vector<std::shared_ptr<SegmentFiles>> segments;
  std::vector<TopicPartitionId> ids;
  for (std::int32_t i = 1; i <= kPartitions; ++i) {
    const std::string directory = "/d/t-" + std::to_string(i);
    REQUIRE_OK(f.files.create_directory(directory));
    ids.push_back({f.id.topic_id, PartitionIndex(i)});
    f.writer->add_log({ids.back(), "t", directory, Offset(0), Offset(0)});
    segments.push_back(std::make_shared<SegmentFiles>(SegmentFiles{directory, Offset(0), nullptr}));
    f.writer->submit(CreateSegmentOp{{ids.back(), 0}, segments.back(), 0});
  }
  std::size_t most = 0;
  std::uint64_t started = 0;
  for (std::uint64_t position = 0; position < 4 * kWriteBackBytes; position += kBytes) {
    f.files.started_write_backs.clear();
    for (std::size_t i = 0; i < ids.size(); ++i) {
      AppendOp op = f.append(kBytes, Durability::kMemory);
      op.log.id = ids[i];
      op.segment = segments[i];
      op.position = position;
      f.writer->submit(std::move(op));
    }
    most = std::max(most, f.files.started_write_backs.size());
    for (const auto& [from, count] : f.files.started_write_backs) started += count;
  }
  REQUIRE(most == 1);
  REQUIRE(started > 3 * kWriteBackBytes * kPartitions);  // nothing waits for longer than a piece
}

TEST_CASE("memory durability asks for no round; a flush makes it durable") {
  Fixture f;
  f.writer->submit(f.append(100, Durability::kMemory));
  REQUIRE_FALSE(f.round());
  f.writer->submit(FlushOp{{f.id, 0}, Offset(1)});
  REQUIRE(f.round());
  REQUIRE(only<LogDurable>(f.writer->take_events()).back().end_offset == Offset(1));
}

TEST_CASE("a switch from memory to fsync makes the older bytes durable too") {
  Fixture f;
  f.writer->submit(f.append(100, Durability::kMemory));
  f.writer->submit(f.append(100));
  REQUIRE(f.round());
  f.files.power_cut();
  REQUIRE(f.files.size_of("/d/t-0/00000000000000000000.log") == 200);
}

TEST_CASE("a full disk takes back one write and drops what was queued behind it") {
  Fixture f;
  f.writer->submit(f.append(100));
  f.files.set_capacity(0);
  f.writer->submit(f.append(100));
  f.writer->submit(f.append(100));
  f.files.set_capacity(std::nullopt);
  const auto events = f.writer->take_events();
  const auto failed = only<LogWriteFailed>(events);
  REQUIRE(failed.size() == 1);
  REQUIRE(failed[0].good_end == Offset(1));
  REQUIRE_SAME_CODE(failed[0].error.code, ErrorCode::kNoSpace);
  REQUIRE(only<LogWritten>(events).back().end_offset == Offset(1));
  REQUIRE(f.files.size_of("/d/t-0/00000000000000000000.log") == 100);
  f.position = 100;
  f.end = 1;
  f.writer->submit(f.append(50, Durability::kFsync, 1));
  REQUIRE(f.round());
  REQUIRE(only<LogDurable>(f.writer->take_events()).back().end_offset == Offset(2));
  REQUIRE_FALSE(f.writer->fenced().has_value());
}

TEST_CASE("on a full disk a merged append fails as a whole, although its first part fits") {
  constexpr std::uint64_t kCapacity = 1 << 30;
  Fixture f;
  f.writer->submit(f.append(100));
  f.files.set_capacity(kCapacity);
  f.files.set_capacity(kCapacity - f.files.space("/d").value().free_bytes + 10'000);
  for (auto& op : merge_appends({f.append(100), f.append(100'000)}))
    f.writer->submit(std::move(op));
  const auto failed = only<LogWriteFailed>(f.writer->take_events());
  REQUIRE(failed.size() == 1);
  REQUIRE(failed[0].good_end == Offset(1));
  REQUIRE(f.files.size_of("/d/t-0/00000000000000000000.log") == 100);
}

TEST_CASE("a checkpoint syncs the truncation after a failed write") {
  Fixture f;
  const auto checkpoint = [&] {
    auto started = f.writer->start_checkpoint();
    started->run(run_in_order);
    f.writer->finish_checkpoint(std::move(started));
  };
  f.writer->submit(f.append(100));
  REQUIRE(f.round());
  checkpoint();
  // The part of the failed write that has reached the disk.
  REQUIRE_OK(f.segment->log->write_at(100, std::array{as_bytes("partial")}));
  REQUIRE_OK(f.segment->log->sync());
  f.files.fail_call(0, ErrorCode::kNoSpace);
  f.writer->submit(f.append(100));
  checkpoint();
  f.files.power_cut();
  REQUIRE(f.files.size_of(f.segment->path(".log")) == 100);
}

TEST_CASE("a lack of space in one step does not hide a failed sync in another") {
  Steps steps;
  for (const ErrorCode code : {ErrorCode::kNoSpace, ErrorCode::kIo})
    steps.add([code]() -> Status { return fail(code, "failed"); });
  REQUIRE_ERROR(steps.run(run_in_order), ErrorCode::kIo);
}

TEST_CASE("a deletion writes its urgent snapshot first") {
  const std::string path = "/d/t-0/00000000000000000001.snapshot";
  Fixture f;
  f.writer->submit(f.append(100));
  REQUIRE(f.round());
  const auto delete_records = [&] {
    f.writer->submit(ReplaceFileOp{{f.id, 0}, path, {1, 2, 3}});
    f.writer->submit(DeleteSegmentsOp{{f.id, 0}, {f.segment}, Offset(1), {}, path});
  };
  const auto run_on_full_disk = [&] {
    delete_records();
    auto round = f.writer->start_round();
    f.files.fail_call(0, ErrorCode::kNoSpace);
    round->run(run_in_order);
    return round;
  };
  SECTION("the snapshot is durable, and no checkpoint writes it again") {
    const std::uint64_t syncs = f.files.syncs;
    delete_records();
    REQUIRE(f.files.syncs == syncs);
    REQUIRE(f.round());
    REQUIRE_FALSE(f.writer->has_deferred_files());
    f.files.power_cut();
    REQUIRE(f.files.size_of(path) == 3);
  }
  SECTION("also if a running checkpoint has taken it") {
    f.writer->submit(ReplaceFileOp{{f.id, 0}, path, {1, 2}});
    const auto checkpoint = f.writer->start_checkpoint();
    f.writer->submit(DeleteSegmentsOp{{f.id, 0}, {f.segment}, Offset(1), {}, path});
    REQUIRE(f.round());
    f.files.power_cut();
    REQUIRE(f.files.size_of(path) == 2);
  }
  SECTION("an older snapshot of that name in a running checkpoint does not last") {
    f.writer->submit(ReplaceFileOp{{f.id, 0}, path, {1}});
    auto checkpoint = f.writer->start_checkpoint();
    delete_records();
    REQUIRE(f.round());
    for (int i = 0; i < 2; ++i) {
      checkpoint->run(run_in_order);
      f.writer->finish_checkpoint(std::move(checkpoint));
      checkpoint = f.writer->start_checkpoint();
    }
    REQUIRE(f.files.size_of(path) == 3);
  }
  SECTION("it leaves the temporary file of a running checkpoint alone") {
    const auto staged = stage_file(f.files, path, as_bytes("1"));
    delete_records();
    REQUIRE(f.round());
    REQUIRE_OK(sync_and_rename(f.files, {&staged.value(), 1}));
  }
  SECTION("on a full disk it borrows from the reserve, and refills it after the deletion") {
    f.files.set_capacity(2 * kReserveShare * kReserveBytesMin);
    const std::uint64_t reserved = reserve_space(f.files, "/d", 2 * kReserveBytesMin).value();
    auto round = run_on_full_disk();
    REQUIRE(f.files.size_of("/d/.reserve") < reserved);
    f.writer->finish_round(std::move(round));
    REQUIRE_FALSE(f.writer->has_deferred_files());
    REQUIRE(f.files.size_of("/d/.reserve") == reserved);
    f.files.power_cut();
    REQUIRE(f.files.size_of(path) == 3);
  }
  SECTION("if another file has taken the space, a later round refills the reserve") {
    f.files.set_capacity(2 * kReserveShare * kReserveBytesMin);
    const std::uint64_t reserved = reserve_space(f.files, "/d", 2 * kReserveBytesMin).value();
    auto round = run_on_full_disk();
    const auto other = f.files.open("/other", OpenMode::kCreateReadWrite).value();
    const auto [total_bytes, free_bytes] = f.files.space("/d").value();
    REQUIRE_OK(other->allocate(0, free_bytes, false));
    f.writer->finish_round(std::move(round));
    REQUIRE(f.files.size_of("/d/.reserve") < reserved);
    f.files.set_capacity(total_bytes + kReserveBytesMin);
    f.writer->submit(DeleteSegmentsOp{{f.id, 0}, {}, Offset(1), {}, {}});
    REQUIRE(f.round());
    REQUIRE(f.files.size_of("/d/.reserve") == reserve_goal(f.files, "/d").value());
  }
  SECTION("without space or a reserve, the deletion leaves the snapshot to a checkpoint") {
    f.writer->finish_round(run_on_full_disk());
    REQUIRE(f.writer->has_deferred_files());
    REQUIRE_FALSE(f.writer->fenced());
    REQUIRE_ERROR(f.files.open(f.segment->path(".log"), OpenMode::kReadWrite),
                  ErrorCode::kNotFound);
  }
  SECTION("a failed sync fences the directory, and the segment stays") {
    f.files.fail_call(sim::DiskCall::kSync, 0, ErrorCode::kIo);
    delete_records();
    REQUIRE(f.round());
    REQUIRE(f.writer->fenced());
    REQUIRE_FALSE(f.round());
    REQUIRE(f.files.size_of(f.segment->path(".log")) == 100);
  }
}

TEST_CASE("any other failure, at any call, fences the directory and acks nothing more") {
  for (std::uint64_t call = 0; call < 6; ++call) {
    Fixture f;
    f.files.fail_call(call, ErrorCode::kIo);
    f.writer->submit(f.append(100));
    f.round();
    f.files.stop_failing();
    auto events = f.writer->take_events();
    if (!f.writer->fenced()) continue;  // the scenario is over before this call
    REQUIRE(only<DirectoryFenced>(events).size() == 1);
    REQUIRE(only<LogDurable>(events).empty());
    f.writer->submit(f.append(100));
    REQUIRE_FALSE(f.round());
    REQUIRE(f.writer->take_events().empty());
  }
}

TEST_CASE("operations of a removed log are dropped") {
  Fixture f;
  f.writer->submit(f.append(100));
  f.writer->remove_log(f.id);
  REQUIRE(f.round());  // records the removal
  f.writer->submit(f.append(100));
  REQUIRE_FALSE(f.round());
  REQUIRE(f.files.size_of("/d/t-0/00000000000000000000.log") == 100);
}

TEST_CASE("what the journal has of a removed log is not redone in the directory of the next") {
  Fixture f;
  f.writer->submit(f.append(100));
  REQUIRE(f.round());
  f.writer->remove_log(f.id);
  REQUIRE(f.writer->take_removed_logs().empty());
  REQUIRE(f.round());
  REQUIRE(f.writer->take_removed_logs() == std::vector{f.id});
  REQUIRE_OK(f.files.remove_file("/d/t-0/00000000000000000000.log"));
  const auto journal = read_journal(f.files, "/d");
  REQUIRE_OK(journal);
  auto records = journal->records;
  JournalRecord earlier;  // of the one that is gone
  earlier.restarts.push_back({f.id, Offset(70), 2, kNoOffset});
  records.insert(records.begin(), earlier);
  const auto redone = redo_journal(f.files, records, {{f.id, "/d/t-0"}});
  REQUIRE_OK(redone);
  REQUIRE(redone->at(f.id).restarted);
  REQUIRE(redone->at(f.id).recorded_end == Offset(0));
  REQUIRE_FALSE(f.files.exists("/d/t-0/00000000000000000000.log").value());
  REQUIRE_FALSE(f.files.exists("/d/t-0/00000000000000000070.log").value());
}

TEST_CASE("one sync records the removal of many logs") {
  Fixture f;
  const std::uint64_t syncs = f.files.syncs;
  for (std::int32_t index = 0; std::cmp_less_equal(index, kRemovedLogsPerRoundMax); ++index)
    f.writer->remove_log({f.id.topic_id, PartitionIndex(index)});
  REQUIRE(f.round());
  REQUIRE(f.files.syncs == syncs + 1);
  REQUIRE(f.writer->take_removed_logs().size() == kRemovedLogsPerRoundMax);
  SECTION("the next round records the rest") {
    REQUIRE(f.round());
  }
  SECTION("a fenced directory returns the rest without a record") {
    f.files.fail_call(0, ErrorCode::kIo);
    REQUIRE(f.round());
    REQUIRE(f.writer->fenced().has_value());
  }
  REQUIRE(f.writer->take_removed_logs().size() == 1);
}

TEST_CASE("files that a checkpoint has in hand are removed after it") {
  Fixture f;
  f.writer->submit(f.append(100));
  REQUIRE(f.round());
  auto checkpoint = f.writer->start_checkpoint();
  REQUIRE(checkpoint);
  REQUIRE_FALSE(f.writer->quiet());
  f.writer->submit(DeleteSegmentsOp{{f.id, 0}, {f.segment}, Offset(1), {}});
  REQUIRE(f.round());
  REQUIRE(f.files.size_of("/d/t-0/00000000000000000000.log") == 100);
  checkpoint->run(run_in_order);
  f.writer->finish_checkpoint(std::move(checkpoint));
  for (const auto& path : f.files.files()) REQUIRE_FALSE(path.starts_with("/d/t-0/"));
  REQUIRE_FALSE(f.writer->fenced().has_value());
}

TEST_CASE("a full journal waits for a checkpoint, and nothing is lost") {
  Fixture f;
  while (true) {
    f.writer->submit(f.append(60'000));
    if (!f.round()) break;
    REQUIRE(f.position < 4 * kJournalBytesMin);
  }
  REQUIRE(f.writer->wants_checkpoint());
  auto checkpoint = f.writer->start_checkpoint();
  REQUIRE(checkpoint);
  checkpoint->run(run_in_order);
  f.writer->finish_checkpoint(std::move(checkpoint));
  REQUIRE(f.round());
  REQUIRE(only<LogDurable>(f.writer->take_events()).back().end_offset == Offset(f.end));
}

TEST_CASE("a running checkpoint becomes urgent when something waits for it") {
  Fixture f;
  f.writer->submit(f.append(100));
  REQUIRE(f.round());
  const auto checkpoint = f.writer->start_checkpoint();
  f.writer->submit(f.append(100));
  REQUIRE(f.round());
  REQUIRE_FALSE(f.writer->is_checkpoint_urgent());
  SECTION("the second journal file, long before it is full") {
    while (f.position < kJournalBytesMin * 4 / 5) {
      f.writer->submit(f.append(20'000));
      REQUIRE(f.round());
    }
  }
  SECTION("a deletion") {
    f.writer->submit(DeleteSegmentsOp{{f.id, 0}, {f.segment}, Offset(2), {}});
    REQUIRE(f.round());
  }
  SECTION("a flush") {
    f.writer->submit(f.append(100, Durability::kMemory));
    f.writer->submit(FlushOp{{f.id, 0}});
  }
  REQUIRE(f.writer->is_checkpoint_urgent());
}

TEST_CASE("a removal does not wait behind appends that the journal has no room for") {
  Fixture f;
  do {
    f.writer->submit(f.append(60'000));
  } while (f.round());
  f.writer->remove_log({f.id.topic_id, PartitionIndex(1)});
  REQUIRE(f.round());
  REQUIRE(f.writer->take_removed_logs().size() == 1);
  REQUIRE_FALSE(f.round());
  REQUIRE(f.writer->wants_checkpoint());
}

TEST_CASE("a checkpoint keeps the start of a removed log until the removal is recorded") {
  Fixture f;
  const auto start_after_checkpoint = [&] {
    auto checkpoint = f.writer->start_checkpoint();
    checkpoint->run(run_in_order);
    f.writer->finish_checkpoint(std::move(checkpoint));
    const auto bytes = read_whole_file(f.files, std::string("/d") + kLogStartFile).value();
    return parse_partition_offsets(as_text(bytes.value())).value()[f.id];
  };
  f.writer->submit(f.append(100));
  f.writer->submit(DeleteSegmentsOp{{f.id, 0}, {}, Offset(1), {}});
  REQUIRE(f.round());
  f.writer->remove_log(f.id);
  REQUIRE(start_after_checkpoint() == Offset(1));
  REQUIRE(f.round());
  REQUIRE(start_after_checkpoint() != Offset(1));
}

TEST_CASE("the writer releases appended bytes at once if they will not enter the journal") {
  Fixture f;
  const auto submit = [&](std::size_t bytes) {
    const auto memory = std::make_shared<std::vector<std::uint8_t>>(bytes);
    AppendOp op = f.append(bytes);
    op.bytes = BytesChain(SharedBytes(memory, *memory));
    f.writer->submit(std::move(op));
    return std::weak_ptr(memory);
  };
  const auto first = submit(kJournalBytesPerFileMax);
  REQUIRE_FALSE(first.expired());
  REQUIRE(submit(1).expired());
  REQUIRE(first.expired());
  REQUIRE(f.round());
  f.files.power_cut();
  REQUIRE(f.files.open("/d/t-0/00000000000000000000.log", OpenMode::kRead).value()->size() ==
          f.position);
}

TEST_CASE("while bandwidth is scarce, a round syncs a limited number of segments itself") {
  Fixture f;
  f.writer->set_bandwidth_scarce(true);
  f.writer->submit(f.append(kScarceFileSyncBytesMin - 1));
  for (std::size_t index = 1; index <= kScarceFileSyncsMax + 1; ++index) {
    const TopicPartitionId id{f.id.topic_id, PartitionIndex(static_cast<std::int32_t>(index))};
    const std::string directory = "/d/t-" + std::to_string(index);
    REQUIRE_OK(f.files.create_directory(directory));
    f.writer->add_log({id, "t", directory, Offset(0), Offset(0)});
    AppendOp op = f.append(kScarceFileSyncBytesMin);
    op.log.id = id;
    op.segment = std::make_shared<SegmentFiles>(SegmentFiles{directory, Offset(0), nullptr});
    op.position = 0;
    f.writer->submit(CreateSegmentOp{op.log, op.segment, 0});
    f.writer->submit(std::move(op));
  }
  REQUIRE(f.round());
  const auto journal = read_journal(f.files, "/d");
  REQUIRE_OK(journal);
  const JournalRecord& record = journal->records.back();
  REQUIRE(record.ends.size() == kScarceFileSyncsMax + 2);
  REQUIRE(record.extents.size() == 2);  // the small append, and the one above the limit
  REQUIRE(record.extents[0].id == f.id);
  REQUIRE(record.extents[1].id == record.ends.back().id);
  // Each new segment and its directory, and the journal.
  REQUIRE(f.writer->counters().round_syncs == 2 * kScarceFileSyncsMax + 1);
}

TEST_CASE("a checkpoint is wanted after many bytes, though the journal is nearly empty") {
  constexpr std::size_t kLarge = kCheckpointEveryBytes / 8;
  Fixture f;
  for (int life = 0; life < 2; ++life) {
    for (int i = 0; i < 8; ++i) {
      REQUIRE_FALSE(f.writer->wants_checkpoint());
      f.writer->submit(f.append(kLarge));
      REQUIRE(f.round());
    }
    REQUIRE(f.writer->counters().journal_rounds == 0);
    REQUIRE(f.writer->wants_checkpoint());
    auto checkpoint = f.writer->start_checkpoint();
    checkpoint->run(run_in_order);
    f.writer->finish_checkpoint(std::move(checkpoint));
  }
}

}  // namespace
}  // namespace millrace::storage
