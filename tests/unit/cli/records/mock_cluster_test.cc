// produce and consume against the mock cluster that librdkafka brings: real sockets, real batches.
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>

#include <array>
#include <memory>
#include <vector>

#include "cli/output/json.h"
#include "cli/records/producer.h"
#include "proto/kafka/codec/api.h"
#include "tests/support/catch.h"
#include "tests/unit/cli/support/run_cli.h"

namespace millrace::cli::test {
namespace {

class MockCluster {
 public:
  MockCluster() {
    std::array<char, 256> why{};
    auto* const configuration = rd_kafka_conf_new();
    rd_kafka_conf_set(configuration, "log_level", "0", nullptr, 0);
    owner_ = rd_kafka_new(RD_KAFKA_PRODUCER, configuration, why.data(), why.size());
    REQUIRE(owner_ != nullptr);
    cluster_ = rd_kafka_mock_cluster_new(owner_, 1);
    REQUIRE(cluster_ != nullptr);
    REQUIRE(rd_kafka_mock_topic_create(cluster_, "orders", 2, 1) == RD_KAFKA_RESP_ERR_NO_ERROR);
  }
  ~MockCluster() {
    rd_kafka_mock_cluster_destroy(cluster_);
    rd_kafka_destroy(owner_);
  }
  MockCluster(const MockCluster&) = delete;
  MockCluster& operator=(const MockCluster&) = delete;

  CliResult run(const std::string& line, const std::string& input = "") {
    auto words = split_line(line);
    words.insert(words.begin(), {"-b", rd_kafka_mock_cluster_bootstraps(cluster_)});
    return run_cli(words, {.input = input});
  }
  void fail_next(kafka::ApiKey api, rd_kafka_resp_err_t error) {
    rd_kafka_mock_push_request_errors(cluster_, static_cast<std::int16_t>(api), 1, error);
  }
  /// The first request fails, and the response to the second comes after any test's timeout.
  void fail_next_then_hang(kafka::ApiKey api, rd_kafka_resp_err_t error) {
    rd_kafka_mock_broker_push_request_error_rtts(cluster_, 1, static_cast<std::int16_t>(api), 2,
                                                 error, 0, RD_KAFKA_RESP_ERR_NO_ERROR, 600'000);
  }
  /// Queues more errors than a client can consume within a test's timeout.
  void fail_all(kafka::ApiKey api, rd_kafka_resp_err_t error) {
    const std::vector errors(200'000, error);
    rd_kafka_mock_push_request_errors_array(cluster_, static_cast<std::int16_t>(api), errors.size(),
                                            errors.data());
  }

 private:
  rd_kafka_t* owner_ = nullptr;
  rd_kafka_mock_cluster_t* cluster_ = nullptr;
};

}  // namespace

TEST_CASE("records go in and come out with keys, headers and null values") {
  MockCluster cluster;
  const auto produced = cluster.run(
      "produce orders -p 1 --key-delimiter : -H a=1 -H a=2 -Z -o json", "k1:one\nno key\nk2:\n");
  CAPTURE(produced.out, produced.err);
  REQUIRE(produced.exit_code == 0);
  REQUIRE(produced.err == "produced 3 records to orders\n");
  const auto item = Json::parse(produced.out)["items"][0];
  REQUIRE(item["partition"] == 1);
  REQUIRE(item["records"] == 3);
  REQUIRE(item["first_offset"] == 0);
  REQUIRE(item["last_offset"] == 2);
  const auto read = cluster.run("consume orders -e -f '%p/%o [%k] %s %S %h\\n'");
  CAPTURE(read.err);
  REQUIRE(read.exit_code == 0);
  REQUIRE(read.out == "1/0 [k1] one 3 a=1,a=2\n1/1 [] no key 6 a=1,a=2\n1/2 [k2]  -1 a=1,a=2\n");
}

TEST_CASE("what consume prints as json can be produced again") {
  MockCluster cluster;
  const std::string line =
      R"({"key":"a/8=","key_encoding":"base64","value":"v","timestamp":1700000000000,)"
      R"("headers":[{"key":"h","value":null},{"key":"h","value":"x"}]})";
  REQUIRE(cluster.run("produce orders -p 0 --format json", line + "\n").exit_code == 0);
  const auto first = cluster.run("consume orders -p 0 -e -o json");
  const auto record = Json::parse(first.out);
  REQUIRE(record["timestamp"] == 1'700'000'000'000);
  REQUIRE(record["key"] == "a/8=");
  REQUIRE(record["headers"][0]["value"].is_null());
  REQUIRE(cluster.run("produce orders -p 1 --format json", first.out).exit_code == 0);
  auto second = Json::parse(cluster.run("consume orders -p 1 -e -o json").out);
  second["partition"] = 0;
  REQUIRE(second == record);
}

TEST_CASE("every codec is written and read") {
  for (const std::string codec : {"none", "gzip", "snappy", "lz4", "zstd"}) {
    MockCluster cluster;
    CAPTURE(codec);
    const auto produced = cluster.run("produce orders -p 0 -z " + codec, "a\nb\n");
    CAPTURE(produced.err);
    REQUIRE(produced.exit_code == 0);
    REQUIRE(cluster.run("consume orders -p 0 -e").out == "a\nb\n");
  }
}

TEST_CASE("reading begins where --offset says and ends after --num") {
  MockCluster cluster;
  REQUIRE(cluster.run("produce orders -p 0", "0\n1\n2\n3\n4\n").exit_code == 0);
  REQUIRE(cluster.run("consume orders -p 0 -e --offset 3").out == "3\n4\n");
  REQUIRE(cluster.run("consume orders -p 0 -e --offset -2").out == "3\n4\n");
  REQUIRE(cluster.run("consume orders -p 0 -e --offset -99").out == "0\n1\n2\n3\n4\n");
  REQUIRE(cluster.run("consume orders -p 0 -e --offset end").out.empty());
  REQUIRE(cluster.run("consume orders -p 0 --num 2").out == "0\n1\n");
  REQUIRE(cluster.run("consume orders -p 0 --num 2 -o tsv --key-delimiter =").exit_code == 0);
  REQUIRE(cluster.run("consume orders -p 0 -n 1 --key-delimiter ' %= '").out == " %= 0\n");
}

TEST_CASE("a lookup of an offset waits for a new leader") {
  MockCluster cluster;
  REQUIRE(cluster.run("produce orders -p 0", "0\n1\n").exit_code == 0);
  cluster.fail_next(kafka::ApiKey::kListOffsets, RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION);
  const auto read = cluster.run("consume orders -p 0 -e --offset -1");
  CAPTURE(read.err);
  REQUIRE(read.out == "1\n");
}

TEST_CASE("an offset that is not there names those that are") {
  MockCluster cluster;
  REQUIRE(cluster.run("produce orders -p 0", "0\n1\n").exit_code == 0);
  const auto result = cluster.run("consume orders -p 0 --offset 7 -o json");
  REQUIRE(result.exit_code == 1);
  const auto document = Json::parse(result.out);
  REQUIRE(document["errors"][0]["code"] == "OFFSET_OUT_OF_RANGE");
  REQUIRE(document["errors"][0]["message"] == "orders/0 has no offset 7: it holds 0 to 2");
}

TEST_CASE("consume repeats an offset lookup whose connection failed during authentication") {
  MockCluster cluster;
  REQUIRE(cluster.run("produce orders -p 0", "0\n1\n").exit_code == 0);
  for (const auto& [offset, records] : {std::pair("start", "0\n1\n"), std::pair("end", ""),
                                        std::pair("1", "1\n"), std::pair("-1", "1\n")}) {
    cluster.fail_next(kafka::ApiKey::kListOffsets, RD_KAFKA_RESP_ERR__AUTHENTICATION);
    cluster.fail_next(kafka::ApiKey::kListOffsets, RD_KAFKA_RESP_ERR__AUTHENTICATION);
    const auto result = cluster.run(std::string("consume orders -p 0 -e --offset ") + offset);
    CAPTURE(offset, result.err);
    REQUIRE(result.exit_code == 0);
    REQUIRE(result.out == records);
  }
}

TEST_CASE("a group member repeats an offset lookup that failed during authentication") {
  MockCluster cluster;
  REQUIRE(cluster.run("produce orders -p 0", "0\n").exit_code == 0);
  REQUIRE(cluster.run("produce orders -p 1", "0\n").exit_code == 0);
  cluster.fail_next(kafka::ApiKey::kListOffsets, RD_KAFKA_RESP_ERR__AUTHENTICATION);
  cluster.fail_next(kafka::ApiKey::kListOffsets, RD_KAFKA_RESP_ERR__AUTHENTICATION);
  const auto result = cluster.run("consume orders --group readers --num 2");
  CAPTURE(result.err);
  REQUIRE(result.exit_code == 0);
  REQUIRE(result.out == "0\n0\n");
}

TEST_CASE("a group member reports an OffsetFetch request that failed during authentication") {
  MockCluster cluster;
  cluster.fail_next(kafka::ApiKey::kOffsetFetch, RD_KAFKA_RESP_ERR__AUTHENTICATION);
  const auto result = cluster.run("consume orders --group readers -e -o json");
  REQUIRE(result.exit_code == 1);
  REQUIRE(Json::parse(result.out)["errors"][0]["code"] == "AUTHENTICATION");
}

TEST_CASE("consume stops repeating an offset lookup at its timeout") {
  MockCluster cluster;
  cluster.fail_all(kafka::ApiKey::kListOffsets, RD_KAFKA_RESP_ERR__AUTHENTICATION);
  const auto result = cluster.run("consume orders -p 0 -e --offset -1 --timeout 5s -o json");
  CAPTURE(result.out);
  REQUIRE(result.exit_code == 1);
  REQUIRE(Json::parse(result.out)["errors"][0]["code"] == "AUTHENTICATION");
}

TEST_CASE("consume reports the timeout of an offset lookup after one authentication error") {
  MockCluster cluster;
  cluster.fail_next_then_hang(kafka::ApiKey::kListOffsets, RD_KAFKA_RESP_ERR__AUTHENTICATION);
  const auto result = cluster.run("consume orders -p 0 -e --offset -1 --timeout 5s -o json");
  CAPTURE(result.out);
  REQUIRE(Json::parse(result.out)["errors"][0]["code"] == "TIMED_OUT");
}

TEST_CASE("consume reports the error of a refused offset lookup") {
  MockCluster cluster;
  cluster.fail_next(kafka::ApiKey::kListOffsets, RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED);
  const auto result = cluster.run("consume orders -p 0 -e -o json");
  REQUIRE(result.exit_code == 1);
  REQUIRE(Json::parse(result.out)["errors"][0]["code"] == "TOPIC_AUTHORIZATION_FAILED");
}

TEST_CASE("produce ends with 1 when any record failed, and says why") {
  MockCluster cluster;
  cluster.fail_next(kafka::ApiKey::kProduce, RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED);
  const auto refused = cluster.run("produce orders -p 0", "a\n");
  CAPTURE(refused.err);
  REQUIRE(refused.exit_code == 1);
  REQUIRE(refused.err.find("produced 0 records to orders, 1 failed") != std::string::npos);
  const auto half =
      cluster.run("produce orders -p 0 --format json", "{\"value\":\"x\"}\nnonsense\n");
  REQUIRE(half.exit_code == 1);
  REQUIRE(half.err.find("produced 1 record to orders, 1 failed") != std::string::npos);
  REQUIRE(half.err.find("input line 2: not a JSON object") != std::string::npos);
}

TEST_CASE("a record that is too large fails alone") {
  MockCluster cluster;
  const auto result = cluster.run("produce orders -p 0 --num 2 -X message.max.bytes=2000",
                                  std::string(3000, 'x') + "\nsmall\nnot sent\n");
  CAPTURE(result.err);
  REQUIRE(result.exit_code == 1);
  REQUIRE(result.err.find("produced 1 record to orders, 1 failed") != std::string::npos);
  REQUIRE(cluster.run("consume orders -p 0 -e").out == "small\n");
}

TEST_CASE("only so many errors are listed, but all are counted") {
  MockCluster cluster;
  std::string lines;
  for (int i = 0; i < 12; ++i) lines += "nonsense\n";
  const auto result = cluster.run("produce orders --format json -o json", lines);
  REQUIRE(result.exit_code == 1);
  REQUIRE(Json::parse(result.out)["errors"].size() == Producer::kErrorsMax);
  REQUIRE(result.err.find("12 failed") != std::string::npos);
}

TEST_CASE("the whole of standard input can be one record") {
  MockCluster cluster;
  REQUIRE(cluster.run("produce orders -p 0 --format raw -k key", "a\nb").exit_code == 0);
  REQUIRE(cluster.run("consume orders -p 0 -e -f '%k=%s;'").out == "key=a\nb;");
}

}  // namespace millrace::cli::test
