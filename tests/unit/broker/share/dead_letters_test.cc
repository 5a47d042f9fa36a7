#include "broker/share/dead_letters.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/random.h"
#include "broker/coordination/log_records.h"
#include "broker/limits.h"
#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/record_reader.h"
#include "tests/unit/broker/share/share_fixture.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using std::chrono::seconds;

/// Returns the size of each letter's value, or -1, and the values of its headers.
std::vector<std::string> letters_in(const BytesChain& batches) {
  std::vector<std::string> letters;
  REQUIRE(visit_batches(batches, Offset(0), [&](const kafka::BatchHeader& header, ByteView batch) {
    kafka::RecordReader reader(header, batch.subspan(kafka::kBatchHeaderBytes));
    for (kafka::RecordView record; reader.next(record).value();) {
      letters.push_back(std::to_string(record.value ? std::ssize(*record.value) : -1));
      for (const auto& each : record.headers)
        letters.back() += fmt::format("|{}", as_text(*each.value));
    }
    return Status();
  }));
  return letters;
}

std::vector<std::string> letters_of(ShareFixture& f) {
  return letters_in(*sim::fetch(f.broker, {.id = f.broker.topic("dlq.orders").id}).records);
}

TEST_CASE("dead letters: rejected and exhausted records wait for them, also over a failover") {
  const bool copies = GENERATE(false, true);
  ShareFixture f;
  REQUIRE(f.set("errors.deadletterqueue.topic.name", "orders") == KafkaError::kInvalidConfig);
  REQUIRE(f.set("errors.deadletterqueue.topic.name", "dlq.orders") == KafkaError::kNone);
  REQUIRE(f.set("errors.deadletterqueue.copy.record.enable", copies ? "true" : "false") ==
          KafkaError::kNone);
  REQUIRE(f.set("share.delivery.count.limit", "1") == KafkaError::kNone);
  f.produce(3);
  Worker a(f, "a");
  a.poll();
  REQUIRE(a.acknowledge(0, 0, AcknowledgeType::kReject) == KafkaError::kNone);
  REQUIRE(a.acknowledge(1, 1) == KafkaError::kNone);
  REQUIRE(a.acknowledge(2, 2, AcknowledgeType::kRelease) == KafkaError::kNone);
  REQUIRE(f.broker.warnings.at(0).reason == "it does not exist");
  f.fail_over();
  a.reconnect();
  REQUIRE((a.poll().empty() && f.progress().second == 2));
  f.broker.create_topic("dlq.orders", 1, {{"errors.deadletterqueue.group.enable", "true"}});
  f.broker.pass(seconds(2));
  const std::string size = copies ? "10" : "-1";
  REQUIRE(
      letters_of(f) ==
      std::vector{size + "|orders|0|0|readers|1|Offset rejected by client.",
                  size + "|orders|0|2|readers|1|Offset delivery count exceeded the threshold."});
  REQUIRE(f.progress().second == 0);
}

TEST_CASE("dead letters: a topic has to allow them, and may be created for them") {
  const bool exists = GENERATE(false, true);
  ShareFixture f(
      ShareFixture::SettingValues{{"errors.deadletterqueue.auto.create.topics.enable", "true"}});
  if (exists) f.broker.create_topic("dlq.orders");
  REQUIRE(f.set("errors.deadletterqueue.topic.name", "dlq.orders") == KafkaError::kNone);
  const auto count = static_cast<int>(kDeadLettersPerBatchMax) + 1;
  f.produce(count);
  Worker a(f, "a");
  a.poll();
  REQUIRE(a.acknowledge(0, count - 1, AcknowledgeType::kReject) == KafkaError::kNone);
  f.broker.pass(seconds(2));
  REQUIRE(std::ssize(letters_of(f)) == (exists ? 0 : count));
  REQUIRE(f.progress().second == (exists ? count : 0));
  REQUIRE(f.set("errors.deadletterqueue.topic.name", "") == KafkaError::kNone);
  REQUIRE(f.progress().second == 0);
}

TEST_CASE("dead letters: they are not written to the topic of their record") {
  ShareFixture f(ShareFixture::SettingValues{{"errors.deadletterqueue.topic.name.prefix", "ord"}});
  REQUIRE(f.set("errors.deadletterqueue.topic.name", "orders") == KafkaError::kNone);
  f.produce(1);
  Worker a(f, "a");
  a.poll();
  REQUIRE(a.acknowledge(0, 0, AcknowledgeType::kReject) == KafkaError::kNone);
  REQUIRE(f.broker.warnings.at(0).reason.starts_with("the group reads that topic"));
  REQUIRE(f.progress().second == 1);
}

TEST_CASE("dead letters: a batch keeps to the topic's size, and a larger record is not copied") {
  const std::vector<ShareSnapshot::Run> runs{{Offset(0), Offset(3), 1, DeadLetterCause::kRejected}};
  const BytesChain originals(sim::make_batch({.records = 3, .value_bytes = 1'000}).bytes);
  const auto letters = [&](std::size_t bytes_max) {
    const DeadLetterBatch batch =
        make_dead_letters({"g", "t", {}}, runs, &originals, bytes_max, TimestampMs(1));
    REQUIRE(batch.bytes.size() <= bytes_max);
    const auto all = letters_in(BytesChain(batch.bytes));
    REQUIRE(std::ssize(all) == batch.end.value());
    return all;
  };
  REQUIRE((letters(3'000).size() == 2 && letters(3'000)[1].starts_with("1000|")));
  REQUIRE((letters(1'000).size() == 3 && letters(1'000)[0].starts_with("-1|")));
}

TEST_CASE("dead letters: a batch beyond kDeadLetterSourceBytesMax is not decompressed") {
  const bool is_beyond = GENERATE(false, true);
  kafka::BatchBuilder builder({.compression = kafka::Compression::kZstd});
  builder.add(TimestampMs(1), std::nullopt, as_bytes("job"));
  std::string large(kDeadLetterSourceBytesMax - (is_beyond ? 0 : 100), 'x');
  Random random(1);  // keeps the batch within the limit on the compression ratio
  std::generate_n(large.begin(), 1 << 20, [&] { return static_cast<char>(random.next()); });
  builder.add(TimestampMs(1), std::nullopt, as_bytes(large));
  const BytesChain originals(builder.build());
  const std::vector<ShareSnapshot::Run> runs{{Offset(0), Offset(1), 1, DeadLetterCause::kRejected}};
  const DeadLetterBatch batch =
      make_dead_letters({"g", "t", {}}, runs, &originals, 1'000, TimestampMs(1));
  REQUIRE(letters_in(BytesChain(batch.bytes)).at(0).starts_with(is_beyond ? "-1|" : "3|"));
}

}  // namespace
}  // namespace millrace::broker
