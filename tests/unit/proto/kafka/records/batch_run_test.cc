#include "proto/kafka/records/batch_run.h"

#include "tests/support/catch.h"
#include "tests/unit/proto/kafka/records/samples.h"

namespace millrace::kafka {
namespace {

/// Three batches of three records: offsets 10 to 12, 20 to 22, 30 to 32; the second is the newest.
std::vector<std::uint8_t> run_of_three() {
  std::vector<std::uint8_t> run;
  for (const std::int64_t base : {10, 20, 30}) {
    const SharedBytes batch =
        changed(sample({.compression = Compression::kLz4}).build(), [&](BatchHeader& header) {
          header.base_offset = Offset(base);
          if (base != 20) return;
          header.base_timestamp = header.base_timestamp + 1000;
          header.max_timestamp = header.max_timestamp + 1000;
        });
    run.insert(run.end(), batch.view().begin(), batch.view().end());
  }
  return run;
}

std::vector<Offset> walked(ByteView run, std::size_t rest) {
  BatchRun batches(run);
  std::vector<Offset> offsets;
  for (;;) {
    const auto batch = batches.next();
    REQUIRE_OK(batch);
    if (!*batch) break;
    REQUIRE((*batch)->bytes.size() == (*batch)->header.total_bytes());
    offsets.push_back((*batch)->header.base_offset);
  }
  REQUIRE(batches.rest().size() == rest);
  return offsets;
}

TEST_CASE("a run is walked batch by batch; a cut batch at its end is what is left") {
  const auto run = run_of_three();
  const std::size_t each = run.size() / 3;
  REQUIRE(walked({}, 0).empty());
  for (std::size_t size = 0; size <= run.size(); ++size) {
    const auto offsets = walked(ByteView(run).first(size), size % each);
    REQUIRE(offsets.size() == size / each);
  }
}

TEST_CASE("a whole batch with a wrong header ends the walk with an error") {
  auto run = run_of_three();
  const std::size_t second = run.size() / 3;
  run[second + 16] = 7;  // magic
  BatchRun batches(run);
  REQUIRE_OK(batches.next());
  REQUIRE_ERROR(batches.next(), ErrorCode::kCorruptMessage);
  run[second + 16] = 2;
  run[second + 8] = 0xff;  // a negative length
  BatchRun negative(run);
  REQUIRE_OK(negative.next());
  REQUIRE_ERROR(negative.next(), ErrorCode::kCorruptMessage);
}

}  // namespace
}  // namespace millrace::kafka
