#include "security/aws/kafka_token.h"

#include <absl/strings/escaping.h>
#include <absl/strings/match.h>

#include "tests/support/catch.h"

namespace millrace::aws {
namespace {

constexpr TimestampMs kNewYear2026{1'767'225'600'000};

/// An environment without a network: every request is recorded, and gets `response`.
struct FakeSts {
  CredentialContext context() {
    return {[this](const std::string& name) { return variables[name]; },
            [this](const web::UrlRequest& request) {
              requests.push_back(request);
              return response;
            },
            ""};
  }

  std::map<std::string, std::string> variables{{"AWS_ACCESS_KEY_ID", "ID"},
                                               {"AWS_SECRET_ACCESS_KEY", "key"},
                                               {"AWS_SESSION_TOKEN", "hidden"}};
  Result<web::UrlResponse> response = fail(ErrorCode::kIo, "no route");
  std::vector<web::UrlRequest> requests{};
};

TEST_CASE("aws token: the signature for MSK is that of AWS's libraries") {
  const std::string token =
      kafka_token({"eu-west-1"}, {"AKIDEXAMPLE", "secret", "a+b/c="}, kNewYear2026);
  std::string url;
  REQUIRE(absl::WebSafeBase64Unescape(token, &url));
  REQUIRE(!token.ends_with('='));
  REQUIRE(
      url.starts_with("https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&"));
  REQUIRE(
      absl::StrContains(url, "=f96ad50257f4b2f7bd8cc05e31acac00e536a6f384616b7630da577c9f3f2682&"));
}

TEST_CASE("aws token: the region is that of the option, the brokers or the environment") {
  const auto [option, servers, variable, expected] =
      GENERATE(table<std::string, std::string, std::string, std::string>({
          {"", "b-1.kafka.c-2.kafka.eu-west-1.amazonaws.com:9098", "us-east-1", "eu-west-1"},
          {"", "a:1,BOOT.C1.KAFKA-SERVERLESS.CN-NORTH-1.AMAZONAWS.COM.CN", "", "cn-north-1"},
          {"", "kafka.zone-1.example", "us-east-1\n", "us-east-1"},
          {"eu-west-1", "kafka.example", "us-east-1", "eu-west-1"},
          {"", "kafka.example", "", "the AWS region is not known"},
          {"", "kafka.example", "Ireland", "the AWS region is 'Ireland'"},
          {"us-east-1", "b.kafka.eu-west-1.amazonaws.com", "",
           "sasl.oauthbearer.config has the region us-east-1, but the brokers are in eu-west-1"},
      }));
  FakeSts sts{{{"AWS_DEFAULT_REGION", variable}}};
  const auto options = with_region({option}, servers, sts.context());
  const std::string found = options ? options->region : options.error().message;
  REQUIRE(found.substr(0, found.find(';')) == expected);
}

TEST_CASE("aws token: a role is assumed in the region and with the keys of the options") {
  FakeSts sts;
  const AwsOptions options{.region = "eu-west-1",
                           .sts_region = "us-west-2",
                           .role_arn = "arn",
                           .access_key_id = "OWN",
                           .secret_access_key = "key"};
  REQUIRE_ERROR(fetch_kafka_credentials(options, sts.context(), kNewYear2026), ErrorCode::kIo);
  REQUIRE(sts.requests.at(0).url == "https://sts.us-west-2.amazonaws.com");
  REQUIRE(absl::StrContains(sts.requests.at(0).headers.at("authorization"),
                            "=OWN/20260101/us-west-2/sts/"));
}

TEST_CASE("aws token: the role of the machine does not replace a profile") {
  FakeSts sts{{{"AWS_PROFILE", "test"}}};
  REQUIRE_ERROR(fetch_kafka_credentials({"eu-west-1"}, sts.context(), kNewYear2026),
                ErrorCode::kInvalidConfig);
  REQUIRE(sts.requests.empty());
}

TEST_CASE("aws token: a web page in place of the metadata service is reported with its URL") {
  FakeSts sts;
  sts.variables = {{"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1"}};
  sts.response = web::UrlResponse{200, "<html>\n</html>"};
  const auto fetched = fetch_kafka_credentials({"eu-west-1"}, sts.context(), kNewYear2026);
  REQUIRE_ERROR(fetched, ErrorCode::kMalformed);
  REQUIRE(absl::StrContains(fetched.error().message, "/api/token: the response is not a token"));
}

TEST_CASE("aws token: a bad response of STS is explained without secrets") {
  const auto [status, body, time, cause] =
      GENERATE(table<long, std::string, std::string, std::string>({
          {200, "hidden", "00:00", "not XML"},
          {200, "<a><WebIdentityToken>hidden\n2</WebIdentityToken></a>", "00:00", "lacks a valid"},
          {200, "<a><WebIdentityToken>hidden</WebIdentityToken></a>", "00:00", "not a time"},
          {403, "<Error><Code>ExpiredToken</Code><Message>hidden</Message></Error>", "00:01",
           "have expired"},
          {403, "<Error><Code>SignatureDoesNotMatch</Code></Error>", "00:20", "20 minutes behind"},
          {403, "<Error><Code>AccessDenied</Code></Error>", "00:10", "sts:GetWebIdentityToken"},
      }));
  FakeSts sts;
  sts.response = web::UrlResponse{status, body, {{"date", "Thu, 01 Jan 2026 " + time + ":00 GMT"}}};
  const auto fetched = fetch_kafka_credentials(
      {.region = "eu-west-1", .token_parameters = {{"a", "b"}}}, sts.context(), kNewYear2026);
  REQUIRE(!fetched);
  INFO(fetched.error().message);
  REQUIRE(absl::StrContains(fetched.error().message, cause));
  REQUIRE(!absl::StrContains(fetched.error().message, "hidden"));
}

TEST_CASE("aws token: a truncated or an earlier token is removed from a message") {
  const Credentials credentials{"ID", "key", "hidden"};
  const std::string token = kafka_token({"eu-west-1"}, credentials, kNewYear2026);
  const std::string earlier = kafka_token({"eu-west-1"}, {"OLD", "key", "old"}, kNewYear2026);
  REQUIRE(without_secrets("'" + earlier + "' and " + token.substr(0, 300), credentials, token) ==
          "'...' and ...");
}

TEST_CASE("aws token: a refusal is explained without STS too") {
  FakeSts sts;
  const std::string cause =
      explain_refusal({"eu-west-1"}, {{"ID", "key", "", kNewYear2026}, "Access denied"},
                      sts.context(), kNewYear2026);
  for (const char* part : {"have expired", "no route", "is in eu-west-1"})
    REQUIRE(absl::StrContains(cause, part));
}

}  // namespace
}  // namespace millrace::aws
