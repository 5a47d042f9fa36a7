#include "storage/scrub.h"

#include <array>

#include "storage/segment/sum.h"
#include "storage/whole_file.h"
#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

/// Three saved segments of four batches, and an active one.
struct ScrubbedLog : sim::LogDriver {
  ScrubbedLog() {
    for (int i = 0; i < 14; ++i) {
      if (i % 4 == 0) log().roll();
      put({.records = 2});
    }
    checkpoint();
  }
  [[nodiscard]] std::string path(std::size_t segment, const char* suffix) {
    return log().segments()[segment].files->path(suffix);
  }
  /// The offset at which a whole pass fails; kNoOffset when it does not.
  Offset first_damage() {
    for (ScrubPass pass(Offset(0), log().log_end()); !pass.is_done(log());) {
      const auto plan = pass.plan(log());
      REQUIRE(plan);
      auto step = scrub(disk(), *plan);
      REQUIRE_FALSE(ScrubPass::is_outdated(log(), *plan));
      if (!step) return plan->read.from;
      pass.on_step(*plan, std::move(*step));
    }
    return kNoOffset;
  }
};

TEST_CASE("a scrub finds every wrong byte of records and checksums that the page cache hides") {
  ScrubbedLog f;
  REQUIRE(f.first_damage() == kNoOffset);
  REQUIRE_OK(f.read(Offset(0)));  // loads the sums
  for (const std::string& path : {f.path(1, ".log"), f.path(1, ".sum"), f.path(3, ".log")}) {
    const auto good = **read_whole_file(f.disk(), path);
    for (std::size_t at = 0; at < good.size(); ++at) {
      INFO(path << " at byte " << at);
      REQUIRE(
          f.disk().overwrite(path, at, std::array{static_cast<std::uint8_t>(~good[at])}, false));
      REQUIRE(f.first_damage() >= Offset(8));
      REQUIRE(f.disk().overwrite(path, 0, good, false));
    }
  }
  REQUIRE(f.first_damage() == kNoOffset);
}

TEST_CASE("a scrub finds a file that is lost") {
  ScrubbedLog f;
  REQUIRE_OK(f.disk().remove_file(f.path(2, GENERATE(".sum", ".log"))));
  REQUIRE(f.first_damage() == Offset(16));
}

TEST_CASE("a scrub finds an extra checksum") {
  ScrubbedLog f;
  const std::string path = f.path(1, ".sum");
  auto sums = decode_sums(**read_whole_file(f.disk(), path));
  sums.insert(sums.begin() + 2, {sums[2].position - 1, sums[2].crc});
  REQUIRE_OK(replace_whole_file(f.disk(), path, encode_sums(sums)));
  REQUIRE(f.first_damage() == Offset(8));
}

TEST_CASE("a scrub ignores corruption in deleted records") {
  ScrubbedLog f;
  REQUIRE(f.disk().flip_bit(f.path(0, ".log"), 70, 0));
  REQUIRE(f.first_damage() == Offset(0));
  f.log().delete_records(Offset(2));
  REQUIRE(f.first_damage() == kNoOffset);
}

TEST_CASE("a read skips corrupt headers before its offset, and no others") {
  ScrubbedLog f;
  const auto sums = decode_sums(**read_whole_file(f.disk(), f.path(0, ".sum")));
  for (const std::size_t batch : {0U, 1U})
    REQUIRE(f.disk().flip_bit(f.path(0, ".log"), sums[batch].position + 9, 0));
  for (const int offset : {0, 2, 3}) REQUIRE_FALSE(f.read(Offset(offset)));
  const auto read = f.read(Offset(4));
  REQUIRE_OK(read);
  REQUIRE(read->front().header.base_offset == Offset(4));
  REQUIRE(read->size() == 12);
}

TEST_CASE("a step of a scrub is outdated when its segment is deleted or truncated") {
  ScrubbedLog f;
  const auto plan = ScrubPass(Offset(8), f.log().log_end()).plan(f.log());
  REQUIRE(plan);
  if (GENERATE(false, true)) {
    f.log().delete_records(Offset(16));
  } else {
    f.truncate(Offset(10));
  }
  REQUIRE(ScrubPass::is_outdated(f.log(), *plan));
}

TEST_CASE("the progress of a scrub survives a restart, and a broken file counts as none") {
  ScrubbedLog f;
  const ScrubProgress progress{TimestampMs(5), TimestampMs(9), Offset(8)};
  f.log().note_scrub(progress);
  f.checkpoint();
  REQUIRE_OK(f.reopen());
  REQUIRE(f.log().scrub_progress() == progress);
  for (const char* text : {"", "completed.ms=5\n", "completed.ms=-7\nbegun.ms=1\nnext.offset=0\n"})
    REQUIRE(parse_scrub_progress(text) == ScrubProgress());
}

}  // namespace
}  // namespace millrace::storage
