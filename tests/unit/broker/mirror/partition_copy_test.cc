#include "broker/mirror/partition_copy.h"

#include "proto/kafka/messages/create_partitions.h"
#include "proto/kafka/messages/delete_records.h"
#include "tests/unit/broker/mirror/mirror_fixture.h"

namespace millrace::broker {
namespace {

using std::chrono::seconds;

TEST_CASE("mirror: batches keep their offsets, from Kafka 2.1 too, and across a restart") {
  MirrorFixture f;
  f.source.is_old = GENERATE(false, true);
  for (std::int32_t records = 1; records <= 5; ++records) f.at_source().append({records});
  f.create();
  f.require_equal();
  f.broker.restart(true);
  f.at_source().elect();
  f.at_source().append({.records = 2, .producer = 7});
  f.pass(seconds(2));
  f.require_equal();
  REQUIRE(f.topic().state == "copying");
  REQUIRE(f.partition().lag == 0);
}

TEST_CASE("mirror: gaps of compaction, and a log that starts beyond 2^32, keep the offsets") {
  MirrorFixture f;
  f.at_source().delete_records(Offset(5'000'000'000));
  for (int i = 0; i < 6; ++i) f.at_source().append({3});
  for (const std::int64_t offset : {0, 6, 9, 15})
    f.at_source().compact(Offset(5'000'000'000 + offset));
  f.create();
  f.require_equal();
  f.broker.restart(false);
  f.at_source().append();
  f.pass(seconds(2));
  f.require_equal();
}

TEST_CASE("mirror: a gap beyond the limit stalls the partition") {
  MirrorFixture f;
  f.at_source().delete_records(Offset(kOffsetsInGapMax + 1));
  f.create();
  REQUIRE(has_text(f.partition().problem, "a mirror can skip"));
}

TEST_CASE("mirror: the log start follows the source, also in an idle partition") {
  MirrorFixture f;
  f.source.topics["t"].configs["retention.ms"] = "1";
  for (int i = 0; i < 4; ++i) f.at_source().append({2});
  f.create();
  f.pass(std::chrono::minutes(6));
  REQUIRE(f.start() == Offset(0));
  f.at_source().delete_records(Offset(4));
  f.pass(seconds(2));
  f.require_equal();
}

TEST_CASE("mirror: records that the source deletes during a pause are skipped") {
  MirrorFixture f;
  f.at_source().append({.producer = 7, .is_transactional = true});
  f.create();
  f.run(MirrorAction::kPause);
  f.at_source().append_marker(7, true);
  f.at_source().append({10});
  f.at_source().delete_records(Offset(12));
  f.at_source().append();
  f.pass();
  REQUIRE(f.end() == Offset(1));
  f.run(MirrorAction::kResume);
  f.require_equal();
  // The marker was skipped, so the transaction must not hold back the last stable offset.
  REQUIRE(f.fetch_committed().last_stable_offset == Offset(13));
  f.broker.restart(true);
  REQUIRE(f.fetch_committed().last_stable_offset == Offset(13));
}

TEST_CASE("mirror: deleted records count as skipped, unless they were gone before the mirror") {
  MirrorFixture f(1);
  const bool is_mirror_first = GENERATE(false, true);
  if (is_mirror_first) {
    f.create();
    f.run(MirrorAction::kPause);
  }
  f.at_source().append({10});
  f.at_source().append();
  f.at_source().delete_records(Offset(10));
  f.run(is_mirror_first ? MirrorAction::kResume : MirrorAction::kCreate);
  f.require_equal();
  REQUIRE(f.broker.shard(0).mirror_stats().at(0).skipped_offsets == (is_mirror_first ? 10 : 0));
}

TEST_CASE("mirror: records whose marker was skipped are deleted before later ones are copied") {
  MirrorFixture f;
  f.at_source().append({.producer = 7, .is_transactional = true});
  f.create();
  f.run(MirrorAction::kPause);
  f.at_source().append_marker(7, false);
  f.at_source().delete_records(Offset(2));
  f.at_source().append({.producer = 7, .is_transactional = true});
  f.at_source().append_marker(7, true);
  auto fetch = sim::fetch_request({{}}, 12);
  fetch.isolation_level = 1;
  fetch.min_bytes = 1;
  fetch.max_wait_ms = 900;
  const RequestId waiting = f.broker.send(f.broker.connect(), 12, fetch);
  f.run(MirrorAction::kResume);
  REQUIRE(sim::bytes_of(f.broker.response_to<kafka::FetchResponse>(waiting, 12)) == 0);
  f.require_equal();
}

TEST_CASE("mirror: a topic that is recreated while the rate limit delays fetches fails") {
  MirrorFixture f;
  f.source.is_old = true;
  f.request.max_bytes_per_second = 1'000;
  f.at_source().append({.value_bytes = 20'000});
  f.create();
  f.source.create_topic("t");
  f.at_source().append();
  f.at_source().append();
  f.pass(seconds(30));
  REQUIRE(f.topic().state == "failed");
  REQUIRE(f.end() == Offset(1));
}

TEST_CASE("mirror: copies that are not committed do not count as progress") {
  MirrorFixture f;
  f.create();
  f.broker.rounds_run = false;
  f.at_source().append();
  f.pass(seconds(3));
  REQUIRE(f.partition().behind_ms >= 3'000);
  f.broker.rounds_run = true;
  f.pass();
  REQUIRE(f.partition().behind_ms < 1'000);
}

TEST_CASE("mirror: read_committed sees aborted and open transactions as at the source") {
  MirrorFixture f;
  for (const std::int64_t producer : {1, 2, 3})
    f.at_source().append({.records = 2, .producer = producer, .is_transactional = true});
  f.at_source().append_marker(1, false);
  f.at_source().append_marker(2, true);
  f.create();
  const auto read = f.fetch_committed();
  REQUIRE(read.last_stable_offset == Offset(4));
  REQUIRE(read.aborted_transactions.value().size() == 1);
  REQUIRE(read.aborted_transactions.value()[0].producer_id == ProducerId(1));
  REQUIRE(f.partition().open_transactions == std::vector{ProducerId(3)});
}

TEST_CASE("mirror: a marker without a value ends its transaction") {
  MirrorFixture f;
  f.at_source().append({.producer = 7, .is_transactional = true});
  kafka::BatchBuilder marker({.producer_id = ProducerId(7),
                              .producer_epoch = ProducerEpoch(0),
                              .transactional = true,
                              .control = true});
  marker.add(TimestampMs(1), as_bytes(std::string_view("\0\0\0\1", 4)), std::nullopt);
  f.at_source().append_bytes(marker.build().view());
  f.create();
  REQUIRE(f.fetch_committed().last_stable_offset == Offset(2));
}

TEST_CASE("mirror: a source with another history fails the topic, and the copy stays") {
  MirrorFixture f;
  f.source.is_old = GENERATE(false, true);
  for (int i = 0; i < 3; ++i) f.at_source().append();
  f.create();
  f.run(MirrorAction::kPause);
  SECTION("truncated, and shorter") {
    f.at_source().truncate(Offset(1));
  }
  SECTION("truncated, and longer again") {
    f.at_source().truncate(Offset(2));
    for (int i = 0; i < 3; ++i) f.at_source().append();
  }
  SECTION("recreated, and longer") {
    f.source.create_topic("t");
    for (int i = 0; i < 3; ++i) f.at_source().append({2});
  }
  f.run(MirrorAction::kResume);
  f.pass(kShorterSourceTime + 2 * kCopyRetryMax);
  REQUIRE(f.topic().state == "failed");
  REQUIRE(has_text(f.topic().reason, "recreated"));
  REQUIRE(f.end() == Offset(3));
  REQUIRE(has_text(f.alter(MirrorAction::kPromote).error_message.value_or(""), "--force"));
  f.run(MirrorAction::kForcePromotion);
  REQUIRE(f.produce().base_offset == Offset(3));
}

TEST_CASE("mirror: a fault of the source is named, and copying continues after it") {
  MirrorFixture f;
  f.at_source().append();
  f.create();
  const SharedBytes intact = f.at_source().append().bytes;
  const sim::ScriptedSource healthy = f.source;
  const auto change_byte = [&](std::size_t position, std::uint8_t value) {
    std::vector<std::uint8_t> changed(intact.view().begin(), intact.view().end());
    changed[position] = value;
    f.at_source().batches.back().bytes = SharedBytes::own(std::move(changed));
  };
  const std::pair<const char*, std::function<void()>> faults[] = {
      {"the source is down", [&] { f.source.is_down = true; }},
      {"has not responded within 30 s", [&] { f.broker.source_responds = false; }},
      {"allow it Read", [&] { f.source.topics["t"].is_readable = false; }},
      {"does not have the partition", [&] { f.source.topics.clear(); }},
      {"KAFKA_STORAGE_ERROR", [&] { f.at_source().error = KafkaError::kKafkaStorageError; }},
      {"corrupt batch at offset 1", [&] { change_byte(intact.size() - 2, '!'); }},
      {"beyond the high watermark", [&] { change_byte(3, 1); }},
      {"its length exceeds the response", [&] { change_byte(9, 1); }},
      {"returns no records at offset 1", [&] { f.at_source().batches.pop_back(); }},
      {"message format 1 at offset 1", [&] { change_byte(16, 1); }},
      {"the source is cluster 'other'", [&] {
         f.source.cluster_id = "other";
         f.at_source().elect();
       }}};
  const auto& [expected, cause] = faults[GENERATE(range(0, 11))];
  INFO(expected);
  cause();
  f.pass(kSourceRequestTimeout + kCopyProblemLogDelay + seconds(1));
  REQUIRE(has_text(f.partition().problem, expected));
  REQUIRE(std::ranges::any_of(f.broker.mirror_problems, [](const MirrorProblem& each) {
    return each.message.starts_with("t-0: ");
  }));
  REQUIRE(f.end() == Offset(1));
  REQUIRE(sim::produce(f.broker, {.topic = "orders"}, {}, 11).error_code == kOk);
  f.source = healthy;
  f.broker.source_responds = true;
  f.pass(2 * kCopyRetryMax);
  f.require_equal();
  REQUIRE(f.partition().problem.empty());
}

TEST_CASE("mirror: a partition that gets no records is named while another one is busy") {
  MirrorFixture f(1);
  f.source.create_topic("t2");
  f.at_source().append();
  f.at_source().batches.pop_back();
  f.create();
  for (int i = 0; i < 160; ++i) {
    f.source.partition("t2").append();
    f.pass(std::chrono::milliseconds(50));
  }
  REQUIRE(has_text(f.partition().problem, "returns no records at offset 0"));
  REQUIRE(f.status().topics.at(1).partitions.at(0).copied_end > Offset(140));
}

/// Changes the base offset, which the CRC does not cover, in the bytes that the source sends.
void set_base_offset(sim::SourcePartition::Batch& batch, std::int64_t offset) {
  std::vector<std::uint8_t> bytes(batch.bytes.view().begin(), batch.bytes.view().end());
  store_be(bytes.data(), offset);
  batch.bytes = SharedBytes::own(std::move(bytes));
}

TEST_CASE("mirror: a corrupt base offset before a partial batch is not taken for a gap") {
  MirrorFixture f;
  for (int i = 0; i < 8; ++i) f.at_source().append({.value_bytes = 900'000});
  set_base_offset(f.at_source().batches[1], 5);
  f.create();
  REQUIRE(has_text(f.partition().problem, "corrupt batch"));
  REQUIRE(f.end() == Offset(1));
}

TEST_CASE("mirror: a base offset that is too low neither fails the topic nor loses a batch") {
  MirrorFixture f;
  f.at_source().append({2});
  f.create();
  f.at_source().append({2});
  f.at_source().append({2});
  set_base_offset(f.at_source().batches[1], GENERATE(0, 1));
  f.pass();
  REQUIRE(has_text(f.partition().problem, "corrupt batch"));
  set_base_offset(f.at_source().batches[1], 2);
  f.pass(2 * kCopyRetryMax);
  f.require_equal();
}

TEST_CASE("mirror: the copy does not end in an empty batch while the source has more") {
  MirrorFixture f(1);
  for (int i = 0; i < 4; ++i) f.at_source().append({.value_bytes = 30'000});
  f.at_source().compact(Offset(1), true);
  f.at_source().compact(Offset(2), true);
  f.request.max_bytes_per_second = 10'000;  // so that seconds pass between the fetches
  f.create();
  for (int i = 0; i < 20; ++i) {
    REQUIRE((f.end() == Offset(1) || f.end() == Offset(4)));
    f.pass(std::chrono::milliseconds(500));
  }
  f.require_equal();
}

TEST_CASE("mirror: the status names a source that does not respond, before the timeout") {
  MirrorFixture f;
  f.create();
  f.broker.source_responds = false;
  f.pass(kSilentSourceTime + seconds(1));
  REQUIRE(has_text(f.partition().problem, "has not responded for"));
}

TEST_CASE("mirror: clients cannot change a mirrored topic") {
  MirrorFixture f;
  f.at_source().append();
  f.create();
  const auto produced = f.produce();
  REQUIRE(produced.error_code == KafkaError::kPolicyViolation);
  REQUIRE(has_text(produced.error_message.value_or(""), "millrace mirror promote"));
  const kafka::DeleteRecordsRequest deletion{{{"t", {{PartitionIndex(0), Offset(1)}}}}, 1'000};
  REQUIRE(f.broker.ask<kafka::DeleteRecordsResponse>(2, deletion)
              .topics.at(0)
              .partitions.at(0)
              .error_code == KafkaError::kPolicyViolation);
  const kafka::CreatePartitionsRequest growth{{{"t", 2, std::nullopt}}, 1'000};
  REQUIRE(f.broker.ask<kafka::CreatePartitionsResponse>(3, growth).results.at(0).error_code ==
          KafkaError::kPolicyViolation);

  Transactor local(f, false);
  auto add = local.add_request();
  add.v3_and_below_topics.at(0).name = "t";
  f.broker.ask<kafka::AddPartitionsToTxnResponse>(3, add);
  REQUIRE(local.end(false) == kOk);
  f.at_source().append();
  f.pass();
  REQUIRE(local.describe().transaction_state == "CompleteAbort");
  f.require_equal();
}

}  // namespace
}  // namespace millrace::broker
