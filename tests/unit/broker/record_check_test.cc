#include "broker/record_check.h"

#include "broker/limits.h"
#include "proto/kafka/records/assemble_batch.h"
#include "proto/kafka/records/record_reader.h"
#include "tests/support/broker_harness/requests.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

using kafka::Compression;
using kafka::KafkaError;

/// The topic "t" has these settings.
struct CompressingTopic {
  explicit CompressingTopic(std::map<std::string, std::string> configs,
                            sim::BrokerOptions options = {})
      : broker(std::move(options)) {
    broker.create_topic("t", 1, std::move(configs));
  }
  KafkaError produce(const sim::BatchSpec& batch) {
    return produce_bytes(sim::make_batch(batch).bytes);
  }
  KafkaError produce_bytes(const SharedBytes& batch) {
    return broker.ask<kafka::ProduceResponse>(11, sim::produce_request({}, 11, batch))
        .responses.at(0)
        .partition_responses.at(0)
        .error_code;
  }
  std::vector<std::uint8_t> stored() { return sim::fetch(broker, {}, 12).records->flatten(); }
  Compression stored_codec() {
    return Compression{kafka::parse_batch_header(stored()).value().compression_id()};
  }

  sim::BrokerHarness broker;
};

std::string decompressed_records(ByteView batch) {
  std::vector<std::uint8_t> storage;
  return std::string(as_text(
      kafka::batch_body(kafka::read_batch_header(batch), batch, SIZE_MAX, storage).value()));
}

TEST_CASE("compression.type: any codec becomes any other, and a retry is stored once") {
  const auto [name, target] =
      GENERATE(table<std::string, Compression>({{"uncompressed", Compression::kNone},
                                                {"gzip", Compression::kGzip},
                                                {"snappy", Compression::kSnappy},
                                                {"lz4", Compression::kLz4},
                                                {"zstd", Compression::kZstd}}));
  const auto source = static_cast<Compression>(GENERATE(0, 1, 2, 3, 4));
  const auto sent = sim::make_batch({.records = GENERATE(3, 2'000),
                                     .value_bytes = 100,
                                     .timestamp_step = 1,
                                     .producer = 7,
                                     .epoch = 2,
                                     .compression = source});
  CompressingTopic topic({std::pair("compression.type", name)});
  for (int i = 0; i < 2; ++i) REQUIRE(topic.produce_bytes(sent.bytes) == KafkaError::kNone);
  const auto stored = topic.stored();
  const kafka::BatchHeader header = kafka::read_batch_header(stored);
  REQUIRE(header.total_bytes() == stored.size());
  REQUIRE(kafka::batch_crc_holds(header, stored));
  REQUIRE(topic.stored_codec() == target);
  REQUIRE((header.crc == sent.header.crc) == (source == target));
  REQUIRE(header.producer_epoch == sent.header.producer_epoch);
  REQUIRE(header.max_timestamp == sent.header.max_timestamp);
  REQUIRE(decompressed_records(stored) == decompressed_records(sent.bytes.view()));
}

TEST_CASE("compression.type: a higher level stores fewer bytes") {
  const auto [codec, low, high] = GENERATE(table<std::string, std::string, std::string>(
      {{"gzip", "1", "9"}, {"lz4", "9", "17"}, {"zstd", "-100", "19"}}));
  std::vector<std::size_t> sizes;
  for (const std::string& level : {low, high}) {
    CompressingTopic topic(
        {{"compression.type", codec}, {"compression." + codec + ".level", level}});
    topic.produce({.records = 1'000, .value_bytes = 50});
    sizes.push_back(topic.stored().size());
  }
  REQUIRE(sizes[1] < sizes[0]);
}

TEST_CASE("compression.type: a corrupt batch gets no new checksum") {
  // The event loop rewrites small batches with zstd, and the I/O pool with gzip.
  CompressingTopic topic({std::pair("compression.type", GENERATE("zstd", "gzip"))});
  auto bytes = BytesChain(sim::make_batch({}).bytes).flatten();
  bytes[bytes.size() - 3] ^= 1;
  REQUIRE(topic.produce_bytes(SharedBytes::own(bytes)) == KafkaError::kCorruptMessage);
  const auto header = sim::make_batch({.compression = Compression::kLz4}).header;
  bytes = kafka::assemble_batch(header, kafka::compress(Compression::kLz4, as_bytes("no records")));
  REQUIRE(topic.produce_bytes(SharedBytes::own(bytes)) == KafkaError::kInvalidRecord);
  REQUIRE(topic.stored().empty());
}

TEST_CASE("compression.type: no stored batch exceeds max.message.bytes") {
  const std::string limit = std::to_string(sim::make_batch({.value_bytes = 1}).bytes.size());
  CompressingTopic gzip({{"compression.type", "gzip"}, {"max.message.bytes", limit}});
  REQUIRE(gzip.produce({.value_bytes = 1}) == KafkaError::kNone);
  REQUIRE(gzip.stored_codec() == Compression::kNone);
  CompressingTopic plain({std::pair("compression.type", "uncompressed")});
  REQUIRE(plain.produce({.value_bytes = 2 << 20, .compression = Compression::kZstd}) ==
          KafkaError::kMessageTooLarge);
}

TEST_CASE("compression.type: the result is charged, and a batch above the limit stays as it is") {
  const Recompression recompression{{Compression::kZstd}, 1'000, std::make_shared<MemoryBudget>(1)};
  const auto recompressed = [&](std::uint32_t value_bytes) {
    RecordCheckJob job;
    job.batch = sim::make_batch({.value_bytes = value_bytes, .compression = Compression::kLz4});
    job.recompression = recompression;
    return check_and_recompress(job).batch.value();
  };
  auto batch = recompressed(900);
  REQUIRE(recompression.memory->used() == batch.bytes.size());
  batch = recompressed(1'000);
  REQUIRE(Compression{batch.header.compression_id()} == Compression::kLz4);
  REQUIRE(recompression.memory->used() == 0);
}

TEST_CASE("compression.type: batches that expand wait for memory, and keep their order") {
  CompressingTopic topic({std::pair("compression.type", "uncompressed")},
                         {.settings = {{"millrace.memory.bytes", "134217728"}}});
  sim::BrokerHarness& broker = topic.broker;
  broker.writer_runs = false;
  std::vector<RequestId> requests;
  for (std::int32_t i = 0; i < 20; ++i) {
    const auto batch =
        sim::make_batch({.value_bytes = i % 2 == 0 ? 7 * kRecompressedOnLoopBytesMax : 10,
                         .timestamp = broker.now().wall.value(),
                         .producer = 7,
                         .sequence = i,
                         .compression = Compression::kZstd});
    requests.push_back(
        broker.send(broker.connection_of(0), 11, sim::produce_request({}, 11, batch.bytes)));
  }
  broker.settle();
  const auto [bytes, limit] = broker.shard(0).memory().recompression;
  REQUIRE(bytes >= limit);
  REQUIRE(bytes < limit + (1 << 20));
  broker.writer_runs = true;
  broker.pass(std::chrono::milliseconds(500));
  for (std::size_t i = 0; i < requests.size(); ++i) {
    const auto response = broker.response_to<kafka::ProduceResponse>(requests[i], 11);
    REQUIRE(
        std::cmp_equal(response.responses.at(0).partition_responses.at(0).base_offset.value(), i));
  }
}

TEST_CASE("compression.type: below millrace.version 5 the topic is only listed") {
  const bool is_raised = GENERATE(false, true);
  CompressingTopic topic(
      {}, {.settings = {{"compression.type", "zstd"}}, .older_version = is_raised ? 5 : 4});
  topic.produce({});
  REQUIRE(topic.stored_codec() == (is_raised ? Compression::kZstd : Compression::kNone));
  REQUIRE(topic.broker.shard(0).node_condition().topics_to_recompress.empty() == is_raised);
  REQUIRE(sim::fetch(topic.broker, {}, 9).error_code ==
          (is_raised ? KafkaError::kUnsupportedCompressionType : KafkaError::kNone));
}

}  // namespace

}  // namespace millrace::broker
