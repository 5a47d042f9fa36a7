#include "node/aws/aws_identities.h"

#include <atomic>

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

/// An environment with keys, whose STS responds once `sts_responds` is set. It is its own clock,
/// which any thread may read.
struct IdentitiesFixture final : Clock {
  ~IdentitiesFixture() override {
    sts_responds.set();
    identities.reset();
  }
  [[nodiscard]] MonotonicTime now() const override { return MonotonicTime(elapsed.load()); }
  [[nodiscard]] TimestampMs wall_now() const override { return TimestampMs(0); }

  static std::string variable(const std::string& name) {
    return name.find("ACCESS_KEY") != std::string::npos ? "OWN" : "";
  }

  Result<web::UrlResponse> respond() {
    sts_is_called.set();
    sts_responds.wait();
    return web::UrlResponse{
        status,
        "<a><AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</"
        "SessionToken><Expiration>1970-01-01T00:00:01Z</Expiration></a>"};
  }

  /// Repeats the call while its error is kWouldBlock or `passing`.
  Result<aws::Credentials> wait_for(const AwsOptions& options,
                                    ErrorCode passing = ErrorCode::kWouldBlock) {
    for (;; std::this_thread::yield()) {
      auto result = identities->credentials(options, now());
      if (result ||
          (result.error().code != ErrorCode::kWouldBlock && result.error().code != passing))
        return result;
    }
  }

  const AwsOptions own{"eu-west-1"};
  const AwsOptions role{.region = "eu-west-1", .role_arn = "arn"};
  std::atomic<Duration> elapsed{Duration(0)};
  std::atomic<long> status = 200;
  Event sts_is_called;
  Event sts_responds;
  std::unique_ptr<AwsIdentities> identities = std::make_unique<AwsIdentities>(
      aws::CredentialContext{variable, [this](const web::UrlRequest&) { return respond(); }, ""},
      *this);
};

TEST_CASE("aws identities: one that waits for STS delays no other") {
  IdentitiesFixture f;
  REQUIRE_ERROR(f.identities->credentials(f.role, f.now()), ErrorCode::kWouldBlock);
  f.sts_is_called.wait();
  REQUIRE(f.wait_for(f.own).value().access_key_id == "OWN");
  f.sts_responds.set();
  REQUIRE(f.wait_for(f.role).value().access_key_id == "ROLE");
}

TEST_CASE("aws identities: a new connection does not get an old failure") {
  IdentitiesFixture f;
  f.status = 403;
  f.sts_responds.set();
  REQUIRE_ERROR(f.wait_for(f.role), ErrorCode::kPermission);
  f.status = 200;
  f.elapsed = std::chrono::seconds(1);
  REQUIRE(f.wait_for(f.role).value().access_key_id == "ROLE");
}

TEST_CASE("aws identities: a failed renewal is the explanation of a refusal") {
  IdentitiesFixture f;
  f.sts_responds.set();
  const aws::Refusal refusal{f.wait_for(f.role).value(), "Access denied"};
  f.status = 503;
  const auto explain = [&] { return f.identities->explain_refusal(f.role, refusal, f.now()); };
  while (!explain()) std::this_thread::yield();
  REQUIRE(explain().value().starts_with("the renewal has failed: cannot assume arn"));
}

TEST_CASE("aws identities: their number is limited, and unused ones make room") {
  IdentitiesFixture f;
  f.sts_responds.set();
  AwsOptions options = f.role;
  for (std::size_t i = 0; i < kAwsIdentitiesMax; ++i) {
    options.session_name = std::to_string(i);
    REQUIRE(f.wait_for(options).has_value());
  }
  REQUIRE_ERROR(f.wait_for(f.own), ErrorCode::kLimitReached);
  REQUIRE(f.wait_for(options).has_value());
  f.elapsed = kAwsIdentityIdleTime;
  REQUIRE(f.wait_for(f.own, ErrorCode::kLimitReached).has_value());
}

TEST_CASE("aws identities: all fetches are cancelled before the first is awaited") {
  const IdentitiesFixture f;
  std::atomic<int> started = 0;
  std::atomic<int> cancelled = 0;
  std::atomic<int> ended_together = 0;
  Event all_cancelled;
  const auto fetch = [&](const web::UrlRequest& request) -> Result<web::UrlResponse> {
    ++started;
    while (!request.is_cancelled()) std::this_thread::yield();
    if (++cancelled == 2) all_cancelled.set();
    if (all_cancelled.wait_for(std::chrono::seconds(20))) ++ended_together;
    return fail(ErrorCode::kIo, "cancelled");
  };
  {
    AwsIdentities identities({IdentitiesFixture::variable, fetch, ""}, f);
    for (const char* arn : {"first", "second"}) {
      const AwsOptions options{.region = "eu-west-1", .role_arn = arn};
      REQUIRE_ERROR(identities.credentials(options, f.now()), ErrorCode::kWouldBlock);
    }
    while (started < 2) std::this_thread::yield();
  }
  REQUIRE(ended_together == 2);
}

}  // namespace
}  // namespace millrace::node
