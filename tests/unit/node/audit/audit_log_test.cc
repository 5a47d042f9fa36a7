#include "node/audit/audit_log.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using Kind = broker::AuditReport::Kind;

constexpr MonotonicTime kStart{std::chrono::hours(1)};

broker::AuthenticationReport refused(const std::string& host) {
  return {"User:ann", "PLAIN", host, "SASL", "wrong password"};
}
broker::AuditReport report(Kind kind, const std::string& principal) {
  return {kind, principal, "10.0.0.1", "DeleteTopics", "Delete", "Topic:t", "a rule"};
}

TEST_CASE("audit log: a host that tries passwords does not hide the others") {
  AuditLog log;
  for (int i = 0; i < 100; ++i)
    REQUIRE(log.write(refused("10.0.0.1"), kStart) == (i < AuditLog::kLoginsMax));
  REQUIRE(log.write(refused("10.0.0.2"), kStart));
  REQUIRE(log.write(refused("10.0.0.1"), kStart + AuditLog::kInterval));
}

TEST_CASE("audit log: many hosts together do not fill the disk either") {
  AuditLog log;
  int written = 0;
  for (std::size_t i = 0; i < 3 * AuditLog::kKeysMax; ++i)
    written += log.write(refused("host " + std::to_string(i)), kStart) ? 1 : 0;
  REQUIRE(written == AuditLog::kLoginsMax * AuditLog::kTotalLimitFactor);
}

TEST_CASE("audit log: denials of one principal hide neither its changes nor other principals") {
  AuditLog log;
  for (int i = 0; i < 1000; ++i)
    REQUIRE(log.write(report(Kind::kDenial, "User:ann"), kStart) == (i < AuditLog::kDenialsMax));
  REQUIRE(log.write(report(Kind::kDenial, "User:bob"), kStart));
  REQUIRE(log.write(report(Kind::kChange, "User:ann"), kStart));
}

}  // namespace
}  // namespace millrace::node
