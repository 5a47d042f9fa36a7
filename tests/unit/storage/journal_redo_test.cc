#include "storage/journal_redo.h"

#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "tests/support/catch.h"
#include "tests/support/sim_file_system.h"

namespace millrace::storage {

// While a commit round is slow, a checkpoint can save a segment, and compaction can replace it,
// before its appends have got into the journal.
TEST_CASE("redo does not write the appends of a record into the segment that it compacts") {
  const TopicPartitionId id{TopicId(Uuid({1})), PartitionIndex(0)};
  const std::string segment = "/t-0/00000000000000000000";
  const std::vector<std::uint8_t> compacted_sums = encode_sums(std::vector<SumEntry>{{0, 7}});
  sim::SimFileSystem files(1, {0, 0, 0});
  REQUIRE_OK(ensure_directory(files, "/t-0"));
  REQUIRE_OK(replace_whole_file(files, segment + ".log", as_bytes("compacted")));
  REQUIRE_OK(replace_whole_file(files, segment + ".sum", compacted_sums));
  JournalRecord record;
  record.extents.push_back({id, Offset(0), 0, Offset(5), {}});
  record.extents.back().bytes.append(SharedBytes::copy_of(as_bytes("old")));
  record.sums.push_back({id, Offset(0), {{0, 99}}});
  record.compactions.push_back({id, Offset(0), Offset(5), 1, {}});

  REQUIRE_OK(redo_journal(files, {record}, {{id, "/t-0"}}));
  const auto content = [&](const char* suffix) {
    return read_whole_file(files, segment + suffix).value().value();
  };
  const std::vector<std::uint8_t> log = content(".log");
  REQUIRE(as_text(log) == "compacted");
  REQUIRE(content(".sum") == compacted_sums);
}

}  // namespace millrace::storage
