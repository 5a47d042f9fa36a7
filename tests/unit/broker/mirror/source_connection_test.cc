#include "broker/mirror/source_connection.h"

#include <string>
#include <vector>

#include "base/settings/settings.h"
#include "broker/mirror/mirror_limits.h"
#include "broker/mirror/source_survey.h"
#include "proto/kafka/messages/api_versions.h"
#include "proto/kafka/messages/metadata.h"
#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

/// One connection, whose broker the test plays frame by frame.
struct SourceConnectionFixture {
  void send_metadata_request() {
    connection.send<kafka::MetadataResponse>(
        {7, 12}, [](std::int16_t) { return kafka::MetadataRequest(); },
        [this](const Result<kafka::MetadataResponse>& response) {
          outcomes.push_back(response ? "ok" : response.error().message);
        });
  }
  /// Requires that exactly one request was sent since the last call.
  kafka::RequestHeader take_request() {
    REQUIRE(shard.output.source_requests.size() == 1);
    const auto sent = std::exchange(shard.output.source_requests, {});
    kafka::Reader reader(SharedBytes::own(sent[0].frame.flatten()));
    return kafka::decode_request_start(reader).value().header;
  }
  template <class Response>
  void respond(const kafka::RequestHeader& request, const Response& response) {
    context.connections.begin()->second->on_response(SharedBytes::own(
        kafka::encode_response(request.correlation_id, request.request_api_version, response)
            .value()
            .flatten()));
  }
  void offer_metadata_up_to(std::int16_t version) {
    const kafka::RequestHeader request = take_request();
    REQUIRE(request.request_api_key == static_cast<std::int16_t>(kafka::ApiKey::kApiVersions));
    kafka::ApiVersionsResponse response;
    response.api_keys.push_back({static_cast<std::int16_t>(kafka::ApiKey::kMetadata), 0, version});
    respond(request, response);
  }

  Settings settings;
  ShardContext shard{ShardIndex(0), {NodeId(1), "cluster", 1, &settings}};
  MirrorContext::Partitions partitions;
  MirrorContext context{shard, partitions};
  SourceConnection connection{context, "old", HostPort{"kafka.test", 9092}};
  std::vector<std::string> outcomes;
};

TEST_CASE("source connection: requests go one at a time, in the highest common version") {
  const auto [offered, expected] = GENERATE(table<int, int>({{7, 7}, {9, 9}, {99, 12}}));
  SourceConnectionFixture f;
  f.send_metadata_request();
  f.send_metadata_request();
  f.offer_metadata_up_to(static_cast<std::int16_t>(offered));
  for (int i = 0; i < 2; ++i) {
    const kafka::RequestHeader request = f.take_request();
    REQUIRE(request.request_api_version == expected);
    f.respond(request, kafka::MetadataResponse());
  }
  REQUIRE(f.outcomes == std::vector<std::string>(2, "ok"));
  REQUIRE(!f.connection.is_unused());
  f.shard.now.mono += kSourceConnectionIdleTime;
  REQUIRE(f.connection.is_unused());
}

TEST_CASE("source connection: ApiVersions is sent once more, in a version that the broker lists") {
  const auto [listed, expected] = GENERATE(table<int, int>({{-1, 0}, {1, 1}, {3, 3}}));
  SourceConnectionFixture f;
  f.send_metadata_request();
  kafka::ApiVersionsResponse refusal{kafka::KafkaError::kUnsupportedVersion};
  if (const auto only = static_cast<std::int16_t>(listed); only >= 0)
    refusal.api_keys.push_back(
        {static_cast<std::int16_t>(kafka::ApiKey::kApiVersions), only, only});
  const auto refuse = [&](int version) {
    kafka::RequestHeader request = f.take_request();
    REQUIRE(request.request_api_version == version);
    request.request_api_version = 0;
    f.respond(request, refusal);
  };
  refuse(2);
  SECTION("which it accepts") {
    f.offer_metadata_up_to(12);
    f.respond(f.take_request(), kafka::MetadataResponse());
    REQUIRE(f.outcomes.at(0) == "ok");
  }
  SECTION("which it refuses too") {
    refuse(expected);
    REQUIRE(f.outcomes.at(0).find("no known version of ApiVersions") != std::string::npos);
  }
}

TEST_CASE("source connection: a survey needs DescribeAcls only to copy ACLs") {
  SourceConnectionFixture f;
  controller::MirrorSpec spec;
  spec.groups = {".*"};
  spec.copies_acls = GENERATE(false, true);
  SourceSurvey survey(f.context, "old", std::nullopt, spec);
  f.offer_metadata_up_to(12);
  f.respond(f.take_request(), kafka::MetadataResponse());
  const std::vector<std::string> problems = survey.result().value().value().problems;
  REQUIRE(problems.size() == (spec.copies_acls ? 1U : 0U));
  if (spec.copies_acls) REQUIRE(problems[0].ends_with("leave out --acls"));
}

TEST_CASE("source connection: an error fails all requests, and the next one connects again") {
  SourceConnectionFixture f;
  f.send_metadata_request();
  f.send_metadata_request();
  std::string expected;
  SECTION("a broker before Kafka 2.1") {
    f.offer_metadata_up_to(6);
    expected = "has to be Kafka 2.1 or later";
  }
  SECTION("a web server") {
    f.take_request();
    f.connection.on_response(SharedBytes::copy_of(as_bytes("/1.1 400 Bad Request")));
    expected = "kafka.test:9092 has sent a response that cannot be read";
  }
  SECTION("the response to another request") {
    f.offer_metadata_up_to(12);
    kafka::RequestHeader request = f.take_request();
    ++request.correlation_id;
    f.respond(request, kafka::MetadataResponse());
    expected = "the response to another request";
  }
  SECTION("no response") {
    f.take_request();
    f.shard.now.mono += kSourceRequestTimeout;
    expected = "has not responded within 30 s";
  }
  f.connection.on_tick();
  REQUIRE(f.outcomes.size() == 2);
  INFO(f.outcomes[0]);
  REQUIRE(f.outcomes[0].find(expected) != std::string::npos);
  REQUIRE(f.outcomes[1] == f.outcomes[0]);
  REQUIRE(f.shard.output.closed_source_connections.size() == 1);
  REQUIRE(f.context.connections.empty());

  f.send_metadata_request();
  f.offer_metadata_up_to(12);
  f.respond(f.take_request(), kafka::MetadataResponse());
  REQUIRE(f.outcomes.back() == "ok");
}

}  // namespace
}  // namespace millrace::broker
