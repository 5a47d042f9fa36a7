#include "storage/writer/deleted_files.h"

#include <algorithm>

#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

std::size_t count_files(sim::LogDriver& driver, std::string_view suffix) {
  return static_cast<std::size_t>(std::ranges::count_if(
      driver.disk().files(), [&](const std::string& path) { return path.ends_with(suffix); }));
}

void run_one_round(sim::LogDriver& driver) {
  driver.write();
  auto round = driver.writer().start_round();
  round->run(run_in_order);
  driver.writer().finish_round(std::move(round));
}

TEST_CASE("a large deletion is spread over rounds, and the writer unlinks nothing itself") {
  constexpr std::size_t kSegments = 3 * kDeletionsPerRoundMax;
  sim::LogDriver driver({.segment_bytes = 100});
  for (std::size_t i = 0; i <= kSegments; ++i) driver.put();
  driver.checkpoint();
  driver.deleted_files.emplace();
  driver.log().delete_records(Offset(kSegments));
  run_one_round(driver);
  REQUIRE(count_files(driver, ".log.deleted") == kDeletionsPerRoundMax);
  driver.commit();
  REQUIRE(count_files(driver, ".log") == 1);
  REQUIRE(count_files(driver, ".log.deleted") == kSegments);
  REQUIRE(count_files(driver, kDeletedSuffix) == driver.deleted_files->size());

  REQUIRE_OK(driver.reopen());
  REQUIRE(count_files(driver, kDeletedSuffix) == 0);
}

TEST_CASE("a log that restarts in the middle of a large deletion keeps its new segments") {
  constexpr std::size_t kSegments = 3 * kDeletionsPerRoundMax;
  sim::LogDriver driver({.segment_bytes = 100});
  for (std::size_t i = 0; i <= kSegments; ++i) driver.put();
  driver.log().delete_records(Offset(kSegments));
  run_one_round(driver);
  driver.log().restart_at(Offset(kSegments - 1));
  driver.commit();
  for (int i = 0; i < 3; ++i) driver.put();
  REQUIRE_OK(driver.reopen());
  REQUIRE(driver.read(Offset(kSegments - 1))->size() == 3);
}

}  // namespace
}  // namespace millrace::storage
