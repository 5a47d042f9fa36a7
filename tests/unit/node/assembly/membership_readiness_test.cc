#include "node/assembly/membership_readiness.h"

#include "tests/support/catch.h"

namespace millrace::node {
namespace {

using MembershipState = MembershipReadiness::MembershipState;

bool contains(const Readiness& readiness, const std::string& part) {
  return readiness.to_json().find(part) != std::string::npos;
}

CertificateSample certificate(CertificateState state, const std::string& problem) {
  CertificateSample sample;
  sample.state = state;
  sample.problem = problem;
  return sample;
}

}  // namespace

TEST_CASE("a broker that is fenced after it served is not ready until it is unfenced") {
  Readiness readiness;
  MembershipReadiness membership(readiness);
  const MonotonicTime now;
  membership.update(now, {.is_fenced = true});  // it starts, and has other reasons
  REQUIRE(readiness.is_ready());
  membership.update(now, {.is_fenced = false});
  membership.update(now, {.is_fenced = true});
  REQUIRE_FALSE(readiness.is_ready());
  REQUIRE(contains(readiness, "has fenced this node"));
  membership.update(now, {.is_fenced = false});
  REQUIRE(readiness.is_ready());
}

TEST_CASE("a certificate gives a warning before and after it expires") {
  Readiness readiness;
  {
    MembershipReadiness membership(readiness);
    const MonotonicTime now;
    membership.update(now, {.is_fenced = false});
    REQUIRE(contains(readiness, "\"warnings\":[]"));
    for (const auto state : {CertificateState::kExpiresSoon, CertificateState::kExpired}) {
      membership.update(now, {.is_fenced = false, .certificate = certificate(state, "renew it")});
      REQUIRE(readiness.is_ready());
      REQUIRE(contains(readiness, R"({"reason":"renew it","subject":"certificate"})"));
    }
  }
  REQUIRE(contains(readiness, "\"warnings\":[]"));
}

TEST_CASE("an expired lease gives a warning until it is renewed") {
  Readiness readiness;
  MembershipReadiness membership(readiness);
  membership.update({}, {.is_fenced = false, .is_lease_expired = true});
  REQUIRE(readiness.is_ready());
  REQUIRE(contains(readiness, R"("subject":"lease")"));
  membership.update({}, {.is_fenced = false});
  REQUIRE(contains(readiness, "\"warnings\":[]"));
}

TEST_CASE("without a leader a node serves on, unless it is the one that is cut off") {
  Readiness readiness;
  MembershipReadiness membership(readiness);
  const MonotonicTime start;
  const auto later = start + kLeaderlessNotice;
  const auto expired = certificate(CertificateState::kExpired, "expired");
  MembershipState standing{.is_fenced = false, .leaderless = "node 1 does not reach 2, 3"};
  membership.update(start, standing);
  REQUIRE(contains(readiness, "\"warnings\":[]"));
  membership.update(later, standing);
  REQUIRE(readiness.is_ready());
  REQUIRE(contains(readiness, "node 1 does not reach 2, 3"));
  standing.certificate = expired;
  membership.update(later, standing);
  REQUIRE_FALSE(readiness.is_ready());
  standing.leaderless.reset();
  membership.update(later, standing);
  REQUIRE(readiness.is_ready());
}

}  // namespace millrace::node
