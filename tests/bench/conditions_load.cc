// The load generator of ./dev bench conditions; prints one line of JSON. Each connection is the
// only writer of one empty partition, so it knows every record's offset. It writes its keys in
// turn, and a condition names the key's last offset. The numbers in a prepared batch are
// overwritten for each request, which leaves the cores to the node.

#include <CLI/CLI.hpp>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <random>
#include <thread>

#include "base/crc32c.h"
#include "proto/kafka/codec/reader.h"
#include "proto/kafka/codec/writer.h"
#include "proto/kafka/messages/produce.h"
#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/compression.h"
#include "proto/kafka/records/condition_headers.h"
#include "proto/kafka/records/record_reader.h"
#include "tests/bench/wire.h"

namespace millrace::bench {
namespace {

constexpr std::int16_t kProduceVersion = 8;
constexpr std::size_t kBatchBytes = 64 << 10;
constexpr std::size_t kRequestsInFlight = 5;
constexpr std::size_t kDigits = 9;

struct Options {
  std::string address;
  std::string topic = "t";
  int partitions = 4;
  int seconds = 5;
  std::size_t value_bytes = 1024;
  std::int64_t keys = 50'000;  // in each partition
  bool has_conditions = false;
  bool is_compressed = false;
};

void overwrite_number(ByteView field, std::int64_t number) {
  auto* const digits = const_cast<std::uint8_t*>(field.data());
  for (auto place = std::ssize(field) - 1, rest = std::abs(number); place >= 0; --place, rest /= 10)
    digits[place] = static_cast<std::uint8_t>('0' + rest % 10);
  if (number < 0) digits[0] = '-';
}

class BatchTemplate {
 public:
  explicit BatchTemplate(const Options& options) : options_(options) {
    const std::string zeros(kDigits, '0');
    std::vector<kafka::BatchBuilder::Header> headers;
    if (options.has_conditions) headers.emplace_back(kafka::kIfKeyUnchangedHeader, as_bytes(zeros));
    std::minstd_rand random(static_cast<unsigned>(options.value_bytes));
    kafka::BatchBuilder builder;
    for (std::size_t count = 0; count < kBatchBytes / options.value_bytes; ++count) {
      std::string value(options.value_bytes, 'x');  // its second half compresses
      for (std::size_t i = 0; i < value.size() / 2; ++i) value[i] = static_cast<char>(random());
      builder.add(TimestampMs(1'700'000'000'000), as_bytes(zeros), as_bytes(value), headers);
    }
    const SharedBytes batch = builder.build();
    header_ = kafka::read_batch_header(batch.view());
    body_.assign(batch.view().begin() + kafka::kBatchHeaderBytes, batch.view().end());
    kafka::RecordReader reader(header_, body_);
    for (kafka::RecordView record; reader.next(record).value();)
      fields_.emplace_back(record.key.value(), options.has_conditions
                                                   ? record.headers.begin()->value.value()
                                                   : ByteView());
  }

  [[nodiscard]] std::int64_t records() const { return header_.record_count; }

  SharedBytes batch_at(std::int64_t offset) {
    for (const auto& [key, condition] : fields_) {
      overwrite_number(key, offset % options_.keys);
      if (options_.has_conditions)
        overwrite_number(condition, std::max<std::int64_t>(-1, offset - options_.keys));
      ++offset;
    }
    const auto codec =
        options_.is_compressed ? kafka::Compression::kLz4 : kafka::Compression::kNone;
    std::vector<std::uint8_t> batch = kafka::compress(codec, body_);
    batch.insert(batch.begin(), kafka::kBatchHeaderBytes, 0);
    header_.attributes = static_cast<std::int16_t>(codec);
    header_.batch_length = static_cast<std::int32_t>(batch.size() - kafka::kBatchLengthPrefixBytes);
    kafka::write_batch_header(header_, batch);
    header_.crc = crc32c(ByteView(batch).subspan(kafka::kBatchCrcStart));
    kafka::write_batch_header(header_, batch);
    return SharedBytes::own(std::move(batch));
  }

 private:
  const Options& options_;
  kafka::BatchHeader header_;
  std::vector<std::uint8_t> body_;
  std::vector<std::pair<ByteView, ByteView>> fields_;  // each record's key and condition in `body_`
};

void send_batch(Connection& connection, const Options& options, int partition, SharedBytes batch) {
  kafka::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 60'000;
  auto& topic = request.topic_data.emplace_back();
  topic.name = options.topic;
  topic.partition_data.emplace_back().index = PartitionIndex(partition);
  topic.partition_data.back().records = BytesChain(std::move(batch));
  kafka::Writer writer;
  if (const auto status = request.encode(writer, kProduceVersion); !status)
    die(to_string(status.error()));
  connection.send(frame_request(0, kProduceVersion, 1, writer.take()));
}

void receive_acknowledgement(Connection& connection) {
  kafka::Reader reader(SharedBytes(nullptr, connection.receive().subspan(4)));
  const auto response = kafka::ProduceResponse::decode(reader, kProduceVersion);
  if (!response) die(to_string(response.error()));
  const auto& result = response->responses.at(0).partition_responses.at(0);
  if (result.error_code != kafka::KafkaError::kNone)
    die("a batch was refused: " + result.error_message.value_or(""));
}

/// Returns the number of acknowledged records.
std::int64_t write_partition(const Options& options, int partition) {
  BatchTemplate batches(options);
  Connection connection(options.address);
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(options.seconds);
  std::int64_t offset = 0;
  std::size_t in_flight = 0;
  while (std::chrono::steady_clock::now() < end) {
    for (; in_flight < kRequestsInFlight; ++in_flight, offset += batches.records())
      send_batch(connection, options, partition, batches.batch_at(offset));
    receive_acknowledgement(connection);
    --in_flight;
  }
  for (; in_flight > 0; --in_flight) receive_acknowledgement(connection);
  return offset;
}

int run(int argc, char** argv) {
  CLI::App app("Load generator of ./dev bench conditions");
  Options options;
  app.add_option("--address", options.address)->required();
  app.add_option("--topic", options.topic);
  app.add_option("--partitions", options.partitions)->check(CLI::PositiveNumber);
  app.add_option("--seconds", options.seconds)->check(CLI::PositiveNumber);
  app.add_option("--value-bytes", options.value_bytes)
      ->check(CLI::Range(std::size_t{1}, kBatchBytes));
  app.add_option("--keys", options.keys)->check(CLI::PositiveNumber);
  app.add_flag("--conditions", options.has_conditions);
  app.add_flag("--lz4", options.is_compressed);
  CLI11_PARSE(app, argc, argv);
  const auto begin = std::chrono::steady_clock::now();
  std::atomic<long long> records = 0;
  std::vector<std::thread> threads;
  threads.reserve(static_cast<std::size_t>(options.partitions));
  for (int partition = 0; partition < options.partitions; ++partition)
    threads.emplace_back([&, partition] { records += write_partition(options, partition); });
  for (auto& thread : threads) thread.join();
  const std::chrono::duration<double> seconds = std::chrono::steady_clock::now() - begin;
  std::printf("{\"records\": %lld, \"seconds\": %.3f}\n", records.load(), seconds.count());
  return 0;
}

}  // namespace
}  // namespace millrace::bench

int main(int argc, char** argv) {
  return millrace::bench::run(argc, argv);
}
