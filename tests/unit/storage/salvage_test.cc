#include "storage/salvage.h"

#include "proto/kafka/records/batch_builder.h"
#include "storage/whole_file.h"
#include "tests/support/catch.h"
#include "tests/support/log_driver.h"

namespace millrace::storage {
namespace {

/// Two segments of three batches with two records each.
struct SalvagedLog : sim::LogDriver {
  SalvagedLog() {
    for (int i = 0; i < 6; ++i) {
      if (i == 3) log().roll();
      put({.records = 2});
    }
    log().close();
    checkpoint();
    closed = input();
    for (const auto& segment : log().segments()) files.push_back(*segment.files);
    batch_bytes = log().segments().bytes() / 6;
  }
  std::vector<SegmentSurvey> survey() {
    auto surveys = survey_log(disk(), {id(), "t", kDirectory, Offset(12), Offset(12), Offset(0)});
    REQUIRE_OK(surveys);
    return *surveys;
  }
  /// After a start: the first offsets of the batches that have records.
  std::vector<std::int64_t> readable() {
    REQUIRE_OK(recover(closed));
    REQUIRE_FALSE(log().corruption());
    REQUIRE(log().log_end() == Offset(12));
    const auto batches = read(Offset(0));
    REQUIRE_OK(batches);
    std::vector<std::int64_t> offsets;
    for (const auto& each : *batches) {
      if (each.header.record_count > 0) offsets.push_back(each.header.base_offset.value());
    }
    return offsets;
  }

  RecoveryInput closed;
  std::vector<SegmentFiles> files;
  std::uint64_t batch_bytes = 0;
};

TEST_CASE("an intact log has nothing to salvage") {
  REQUIRE(SalvagedLog().survey().empty());
}

TEST_CASE("a flipped bit anywhere in a batch costs that batch alone") {
  const std::size_t batch = GENERATE(0U, 1U, 2U, 3U, 5U);
  const std::uint64_t batch_bytes = SalvagedLog().batch_bytes;
  for (std::uint64_t at = 0; at < batch_bytes; ++at) {
    INFO("byte " << at << " of batch " << batch);
    SalvagedLog f;
    REQUIRE(f.disk().flip_bit(f.files[batch / 3].path(".log"), batch % 3 * batch_bytes + at, 1));
    const auto surveys = f.survey();
    REQUIRE(surveys.size() == 1);
    REQUIRE(surveys[0].unproven == 0);
    REQUIRE(surveys[0].lost.size() == 1);
    const auto first = static_cast<std::int64_t>(2 * batch);
    REQUIRE(surveys[0].lost[0].first == Offset(first));
    REQUIRE(surveys[0].lost[0].end == Offset(first + 2));
    REQUIRE_OK(drop_lost_ranges(f.disk(), SalvagedLog::id(), surveys[0]));
    std::vector<std::int64_t> left{0, 2, 4, 6, 8, 10};
    std::erase(left, first);
    REQUIRE(f.readable() == left);
  }
}

TEST_CASE("a lost checksum file is rebuilt as it was") {
  SalvagedLog f;
  const std::string path = f.files[0].path(".sum");
  const auto before = *read_whole_file(f.disk(), path);
  REQUIRE_OK(f.disk().remove_file(path));
  const auto surveys = f.survey();
  REQUIRE(surveys.size() == 1);
  REQUIRE(surveys[0].unproven == 3);
  REQUIRE(surveys[0].lost.empty());
  REQUIRE_OK(rebuild_checksums(f.disk(), surveys[0]));
  REQUIRE(*read_whole_file(f.disk(), path) == before);
  REQUIRE(f.readable().size() == 6);
}

TEST_CASE("rebuilt checksums do not cover a batch with a wrong offset, epoch or CRC") {
  SalvagedLog f;
  REQUIRE_OK(f.disk().remove_file(f.files[0].path(".sum")));
  REQUIRE(f.disk().flip_bit(f.files[0].path(".log"), f.batch_bytes + GENERATE(7U, 15U, 70U), 0));
  REQUIRE(f.survey().at(0).unproven == 2);
  REQUIRE_OK(rebuild_checksums(f.disk(), f.survey().at(0)));
  REQUIRE_OK(drop_lost_ranges(f.disk(), SalvagedLog::id(), f.survey().at(0)));
  REQUIRE(f.readable() == std::vector<std::int64_t>{0, 4, 6, 8, 10});
}

TEST_CASE("a start that finds a lost checksum file forgets no later leader epoch") {
  sim::LogDriver f;
  for (int i = 0; i < 8; ++i) {
    if (i % 2 == 0) f.log().roll();
    f.epoch = LeaderEpoch(1 + i);
    f.put();
  }
  f.log().close();
  f.checkpoint();
  RecoveryInput closed = f.input();
  closed.recovery_point = Offset(8);
  const auto epochs = f.log().epochs().entries();
  REQUIRE_OK(f.disk().remove_file(f.log().segments()[1].files->path(".sum")));
  REQUIRE_OK(f.recover(closed));
  REQUIRE(f.log().corruption());
  const auto surveys = survey_log(f.disk(), {sim::LogDriver::id(), "t", sim::LogDriver::kDirectory,
                                             Offset(8), Offset(8), Offset(0)});
  REQUIRE(surveys->at(0).lost.empty());
  REQUIRE_OK(rebuild_checksums(f.disk(), surveys->at(0)));
  REQUIRE_OK(f.recover(closed));
  REQUIRE(f.log().epochs().entries() == epochs);
  REQUIRE(f.read(Offset(0))->size() == 8);
}

TEST_CASE("a dropped range keeps the offsets of its leader epochs") {
  sim::LogDriver f;
  for (int i = 0; i < 4; ++i) {
    f.epoch = LeaderEpoch(1 + i);
    f.put();
  }
  f.log().close();
  f.checkpoint();
  const auto epochs = f.log().epochs().entries();
  const LogSegment segment = f.log().segments()[0];
  for (const std::uint64_t batch : {1, 2})
    REQUIRE(f.disk().flip_bit(segment.files->path(".log"), batch * segment.bytes / 4 + 70, 0));
  const auto surveys = survey_log(f.disk(), {sim::LogDriver::id(), "t", sim::LogDriver::kDirectory,
                                             Offset(4), Offset(4), Offset(0)});
  REQUIRE_OK(drop_lost_ranges(f.disk(), sim::LogDriver::id(), surveys->at(0)));
  REQUIRE_OK(f.recover(f.input()));
  REQUIRE(f.log().epochs().entries() == epochs);
}

TEST_CASE("a misplaced batch does not displace those that match their checksums") {
  SalvagedLog f;
  const std::string path = f.files[0].path(".log");
  const auto bytes = **read_whole_file(f.disk(), path);
  REQUIRE(f.disk().overwrite(path, 0, ByteView(bytes).last(f.batch_bytes), true));
  REQUIRE(f.survey().at(0).unproven == 0);
  REQUIRE_OK(drop_lost_ranges(f.disk(), SalvagedLog::id(), f.survey().at(0)));
  REQUIRE(f.readable() == std::vector<std::int64_t>{2, 4, 6, 8, 10});
}

TEST_CASE("a lost range within a transaction may hold its marker, unless its header is proven") {
  sim::LogDriver f;
  for (std::int32_t sequence = 0; sequence < 3; ++sequence) {
    kafka::BatchOptions options;
    options.producer_id = ProducerId(7);
    options.producer_epoch = ProducerEpoch(0);
    options.base_sequence = Sequence(sequence);
    options.transactional = true;
    kafka::BatchBuilder builder(options);
    builder.add(TimestampMs(1), std::nullopt, as_bytes("value"));
    const SharedBytes bytes = builder.build();
    REQUIRE_OK(f.log().append({*kafka::parse_batch_header(bytes.view()), bytes}, f.epoch,
                              std::nullopt, f.now));
  }
  f.checkpoint();
  const bool is_header_hit = GENERATE(false, true);
  REQUIRE(f.disk().flip_bit(f.log().segments()[0].files->path(".log"),
                            f.log().segments().bytes() / 3 + (is_header_hit ? 30 : 68), 0));
  const auto surveys = survey_log(f.disk(), {sim::LogDriver::id(), "t", sim::LogDriver::kDirectory,
                                             Offset(3), Offset(3), Offset(0)});
  REQUIRE(surveys->at(0).lost.at(0).may_hold_marker == is_header_hit);
}

TEST_CASE("a lost segment becomes a gap") {
  SalvagedLog f;
  const std::size_t lost = GENERATE(0U, 1U);
  REQUIRE_OK(f.disk().remove_file(f.files[lost].path(".log")));
  REQUIRE_OK(drop_lost_ranges(f.disk(), SalvagedLog::id(), f.survey().at(0)));
  REQUIRE(f.readable() ==
          (lost == 0 ? std::vector<std::int64_t>{6, 8, 10} : std::vector<std::int64_t>{0, 2, 4}));
}

TEST_CASE("a segment that changed since its survey is left alone") {
  SalvagedLog f;
  REQUIRE(f.disk().flip_bit(f.files[0].path(".log"), 70, 0));
  const auto surveys = f.survey();
  REQUIRE(f.disk().flip_bit(f.files[0].path(".log"), f.batch_bytes + 70, 0));
  REQUIRE_ERROR(drop_lost_ranges(f.disk(), SalvagedLog::id(), surveys.at(0)), ErrorCode::kIo);
}

}  // namespace
}  // namespace millrace::storage
