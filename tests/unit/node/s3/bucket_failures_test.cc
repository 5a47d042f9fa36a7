#include "node/s3/bucket_failures.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using enum storage::ObjectOperation;
using std::chrono::seconds;

S3Outcome failed_with(ErrorCode code, S3Retry retry) {
  return tl::unexpected(S3Failure{{code, "arn:aws:s3:::bucket/secret-topic"}, retry});
}

const MonotonicTime kStart{seconds(100)};
const MonotonicTime kLater = kStart + BucketFailures::kReportedAfter;

TEST_CASE("bucket failures: an outage is reported after a while, and any success ends it") {
  BucketFailures failures;
  failures.on_attempt(kList, failed_with(ErrorCode::kIo, S3Retry::kAfterBackoff), kStart);
  failures.on_attempt(kList, failed_with(ErrorCode::kIo, S3Retry::kAfterBackoff),
                      kLater - seconds(1));
  REQUIRE_FALSE(failures.describe(kLater - seconds(1)));
  REQUIRE(failures.describe(kLater).value().starts_with("its requests to the bucket fail"));
  failures.on_attempt(kGet, {}, kLater);
  REQUIRE_FALSE(failures.describe(kLater));
}

TEST_CASE("bucket failures: a denied operation is reported until it succeeds") {
  BucketFailures failures;
  failures.on_attempt(kPut, failed_with(ErrorCode::kPermission, S3Retry::kNever), kStart);
  failures.on_attempt(kGet, {}, kLater);
  const std::string text = failures.describe(kLater).value();
  REQUIRE(text.find("s3:PutObject") != std::string::npos);
  REQUIRE(text.find("secret") == std::string::npos);
  failures.on_attempt(kPut, {}, kLater);
  REQUIRE_FALSE(failures.describe(kLater));
}

TEST_CASE("bucket failures: a missing object is none") {
  BucketFailures failures;
  failures.on_attempt(kGet, failed_with(ErrorCode::kNotFound, S3Retry::kNever), kStart);
  REQUIRE_FALSE(failures.describe(kLater));
}

TEST_CASE("bucket failures: a failure that is not repeated is forgotten") {
  BucketFailures failures;
  failures.on_attempt(kGet, failed_with(ErrorCode::kIo, S3Retry::kAfterBackoff), kStart);
  const MonotonicTime end = kStart + BucketFailures::kForgottenAfter;
  REQUIRE(failures.describe(end - seconds(1)));
  REQUIRE_FALSE(failures.describe(end));
  failures.on_attempt(kGet, failed_with(ErrorCode::kIo, S3Retry::kAfterBackoff), end);
  REQUIRE_FALSE(failures.describe(end));
}

}  // namespace
}  // namespace millrace::node
