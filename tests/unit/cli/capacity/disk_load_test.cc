#include "cli/capacity/disk_load.h"

#include <cmath>

#include "storage/writer/directory_writer.h"
#include "tests/support/catch.h"

namespace millrace::cli {

TEST_CASE("a plan counts a second write for the batches that the journal takes") {
  REQUIRE(write_amplification(100) == 2.3);
  REQUIRE(write_amplification(storage::kJournalBytesPerFileMax) == 2.3);
  REQUIRE(write_amplification(storage::kJournalBytesPerFileMax + 1) < 1.4);
  REQUIRE(std::lround(100 * write_amplification(1e6)) == 105);
}

TEST_CASE("disk operations grow with the replicas that a checkpoint syncs") {
  struct Case {
    NodeAppends appends;
    long per_second;
    long per_mb;
  };
  for (const auto& [appends, per_second, per_mb] : {
           Case{{50e6, 0x1p14, 12, 0x1p27}, 501, 10},    // 6 + 3.8 + 0.4
           Case{{50e6, 0x1p10, 12, 0x1p27}, 501, 10},    // small batches share commit rounds
           Case{{50e6, 0x1p14, 1000, 0x1p27}, 567, 40},  // 6 + 3.8 + 29.8
           Case{{50e6, 0x1p14, 1000, 0x1p30}, 567, 14},  // 6 + 3.8 + 3.7
           Case{{50e6, 1e6, 12, 0x1p27}, 501, 8},        // 6 + 2 + 0.4
           Case{{1e6, 1e6, 9000, 0x1p27}, 504, 12},      // most replicas are not written
       }) {
    CAPTURE(appends.batch_bytes, appends.replicas, appends.journal_file_bytes);
    const DiskOperations operations = disk_operations(appends);
    REQUIRE(std::lround(operations.per_second) == per_second);
    REQUIRE(std::lround(operations.per_byte * 1e6) == per_mb);
  }
}

}  // namespace millrace::cli
