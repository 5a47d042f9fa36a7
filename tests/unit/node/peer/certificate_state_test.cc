#include "node/peer/certificate_state.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

constexpr std::int64_t kHour = 3'600'000;

}  // namespace

TEST_CASE("a certificate is reported before it expires, and when it could not be read again") {
  struct Case {
    std::int64_t lifetime;  // in hours, as is `left`
    std::int64_t left;
    std::string file_error;
    CertificateState state;
    std::string sentence;  // a part
  };
  const std::vector<Case> cases = {
      {8'760, 360, "", CertificateState::kGood, ""},
      {8'760, 336, "", CertificateState::kExpiresSoon, "expires on 2026-12-23 06:00 UTC"},
      {24, 5, "", CertificateState::kGood, ""},
      {24, 4, "", CertificateState::kExpiresSoon, "tls issue --force"},
      {24, 20, "no key", CertificateState::kFilesBad, "cannot start again"},
      {24, 4, "no key", CertificateState::kFilesBad, "until 2026-12-23 06:00 UTC: no key"},
      {24, 0, "it expired", CertificateState::kExpired, "expired on 2026-12-23 06:00 UTC"},
      {24, -1, "it expired", CertificateState::kExpired, "it expired"},
  };
  const TimestampMs end(1'798'005'600'000);  // 2026-12-23 06:00 UTC
  for (const auto& [lifetime, left, file_error, state, sentence] : cases) {
    CAPTURE(lifetime, left, file_error);
    TlsTexts in_use;
    in_use.begins_at = end - lifetime * kHour;
    in_use.expires_at = end;
    const auto sample = evaluate_certificate(in_use, file_error, end - left * kHour);
    REQUIRE(sample.state == state);
    REQUIRE(sample.files_are_good == file_error.empty());
    REQUIRE(sample.expires_at == end);
    INFO(sample.problem);
    REQUIRE(sample.problem.empty() == sentence.empty());
    REQUIRE(sample.problem.find(sentence) != std::string::npos);
  }
}

TEST_CASE("if the CA expires first, a new certificate from it would not help") {
  TlsTexts in_use;
  in_use.begins_at = TimestampMs(0);
  in_use.expires_at = TimestampMs(1000 * kHour);
  in_use.ca_ends_first = true;
  for (const std::int64_t left : {1, -1}) {
    const auto sample = evaluate_certificate(in_use, "", in_use.expires_at - left * kHour);
    REQUIRE(sample.problem.find("tls init-ca") != std::string::npos);
    REQUIRE(sample.problem.find("--force") == std::string::npos);
  }
}

}  // namespace millrace::node
