#include "node/s3/s3_location.h"

#include "node/s3/s3_request.h"
#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("s3 location: the bucket is in the host name only where AWS's certificate covers it") {
  const auto [url, region, endpoint, expected] =
      GENERATE(table<std::string, std::string, std::string, std::string>(
          {{"s3://logs", "eu-west-1", "", "https://logs.s3.eu-west-1.amazonaws.com/x"},
           {"s3://a.b/c d/", "eu-west-1", "", "https://s3.eu-west-1.amazonaws.com/a.b/c%20d/x"},
           {"s3://logs/a/b", "cn-north-1", "", "https://logs.s3.cn-north-1.amazonaws.com.cn/a/b/x"},
           {"s3://logs", "eusc-de-east-1", "", "https://logs.s3.eusc-de-east-1.amazonaws.eu/x"},
           {"s3://logs/", "", "http://[::1]:9000/", "http://[::1]:9000/logs/x"},
           {"s3://logs", "auto", "https://store.example:443", "https://store.example/logs/x"}}));
  const S3Location location = S3Location::parse(url, region, endpoint).value();
  REQUIRE(encode_s3_request(location, {.name = "x"}, {"id", "secret"}, TimestampMs(0)).url ==
          expected);
}

TEST_CASE("s3 location: the options choose the host name and the encryption headers") {
  const std::string endpoint = "https://s3-fips.us-east-1.amazonaws.com";
  const S3Location location =
      S3Location::parse("s3://logs", "us-east-1", endpoint, {"virtual", "aws:kms", "alias/logs"})
          .value();
  const auto encoded = [&](storage::ObjectOperation operation) {
    return encode_s3_request(location, {operation, "x"}, {"id", "secret"}, TimestampMs(0));
  };
  const web::UrlRequest put = encoded(storage::ObjectOperation::kPut);
  REQUIRE(put.url == "https://logs.s3-fips.us-east-1.amazonaws.com/x");
  REQUIRE(put.headers.at("x-amz-server-side-encryption") == "aws:kms");
  REQUIRE(put.headers.at("x-amz-server-side-encryption-aws-kms-key-id") == "alias/logs");
  REQUIRE_FALSE(
      encoded(storage::ObjectOperation::kGet).headers.contains("x-amz-server-side-encryption"));

  REQUIRE_FALSE(S3Location::parse("s3://logs", "", "http://127.0.0.1:9000", {"virtual"}));
  REQUIRE_FALSE(S3Location::parse("s3://logs", "", "https://logs.s3.example", {"virtual"}));
  REQUIRE_FALSE(S3Location::parse("s3://logs", "", endpoint, {"auto", "AES256", "key"}));
  REQUIRE_FALSE(S3Location::parse("s3://logs", "", endpoint, {"auto", "aws:kms", "a\r\nb"}));
}

TEST_CASE("s3 location: a mistake is named") {
  const auto [url, region, endpoint, cause] =
      GENERATE(table<std::string, std::string, std::string, std::string>(
          {{"logs", "eu-west-1", "", "write s3://BUCKET"},
           {"s3://key:secret@logs", "eu-west-1", "", "'...@logs'"},
           {"s3://", "eu-west-1", "", "3 to 63"},
           {"s3://Logs", "eu-west-1", "", "lower-case"},
           {"s3://logs/a/..", "eu-west-1", "", "no part of a key"},
           {"s3://logs//", "eu-west-1", "", "no part of a key"},
           {"s3://logs", "", "", "the bucket's region"},
           {"s3://logs", "Europe (Ireland)", "", "the bucket's region"},
           {"s3://logs", "", "store.example:9000", "https://HOST"},
           {"s3://logs", "", "http://store.example/logs", "without a bucket"},
           {"s3://logs", "", "http://a:b@store.example", "or a user"}}));
  REQUIRE(S3Location::parse(url, region, endpoint).error().message.find(cause) !=
          std::string::npos);
}

}  // namespace millrace::node
