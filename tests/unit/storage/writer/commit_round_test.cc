#include "storage/writer/directory_writer.h"
#include "tests/unit/storage/directory_life.h"
#include "tests/unit/storage/runs.h"

namespace millrace::storage {
namespace {

const AssignedPartition kPartition{{TopicId(Uuid({1})), PartitionIndex(0)}, "orders", 5};

}  // namespace

TEST_CASE("a round for which the journal has no space runs again when there is some") {
  const bool space_returns = GENERATE(true, false);
  sim::SimFileSystem files(1, {0, 0, 0});  // what is not synced is lost
  sim::DirectoryLife::form(files);
  {
    sim::DirectoryLife life(files, {kPartition});
    REQUIRE_OK(life.log().append_replicated(sim::make_run({{.base = 0}}), TimestampMs(1)));
    life.write();
    auto round = life.writer().start_round();
    REQUIRE(round);
    for (int tries = 0; tries < 3; ++tries) {
      files.fail_call(sim::DiskCall::kWrite, 0, ErrorCode::kNoSpace);
      round->run(run_in_order);
      REQUIRE(round->lacks_space());
    }
    if (space_returns) {
      round->run(run_in_order);
      REQUIRE_FALSE(round->lacks_space());
    }
    life.writer().finish_round(std::move(round));
    life.write();
    REQUIRE(life.writer().fenced().has_value() != space_returns);
    REQUIRE(life.log().durable_end() == Offset(space_returns ? 1 : 0));
  }
  files.power_cut();
  sim::DirectoryLife life(files, {kPartition});
  REQUIRE(life.log().acked_end() == Offset(space_returns ? 1 : 0));
}

}  // namespace millrace::storage
