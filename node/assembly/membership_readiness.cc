#include "node/assembly/membership_readiness.h"

namespace millrace::node {
namespace {

constexpr const char* kFencedSubject = "fenced";
constexpr const char* kQuorumSubject = "quorum";
constexpr const char* kCertificateSubject = "certificate";
constexpr const char* kLeaseSubject = "lease";
constexpr const char* kLeaseExpired =
    "this node's lease has expired, so it rejects produce requests for partitions that may have "
    "another leader by now; check the quorum's leader and the network to it";

bool has_expired(const std::optional<CertificateSample>& certificate) {
  return certificate && certificate->state == CertificateState::kExpired;
}

}  // namespace

MembershipReadiness::~MembershipReadiness() {
  readiness_.set_warning(kQuorumSubject, nullptr);
  readiness_.set_warning(kCertificateSubject, nullptr);
  readiness_.set_warning(kLeaseSubject, nullptr);
}

void MembershipReadiness::update(MonotonicTime now, const MembershipState& standing) {
  if (standing.is_fenced == false) has_served_ = true;
  const auto leaderless = missing_leader(now, standing);
  warn(kQuorumSubject, quorum_, has_served_ ? leaderless : "");
  warn(kCertificateSubject, certificate_,
       standing.certificate ? standing.certificate->problem : "");
  warn(kLeaseSubject, lease_, standing.is_lease_expired ? kLeaseExpired : "");
  const auto excluded = has_served_ ? exclusion(standing, leaderless) : "";
  if (excluded == exclusion_) return;
  exclusion_ = excluded;
  if (excluded.empty()) return readiness_.set_done(kFencedSubject);
  readiness_.set_waiting(kFencedSubject, excluded);
}

/// Returns an empty text until the quorum has had no leader for kLeaderlessNotice.
std::string MembershipReadiness::missing_leader(MonotonicTime now,
                                                const MembershipState& standing) {
  if (!standing.leaderless) {
    leaderless_since_.reset();
    return "";
  }
  if (!leaderless_since_) leaderless_since_ = now;
  if (now - *leaderless_since_ < kLeaderlessNotice) return "";
  return "the metadata quorum has no leader that this node can reach: " + *standing.leaderless;
}

/// Returns why the cluster has excluded this node, or an empty text. Without a quorum leader the
/// node cannot learn that it is fenced. The other nodes may be down as well, so it keeps serving,
/// unless its certificate has expired: then this node is the one that is cut off.
std::string MembershipReadiness::exclusion(const MembershipState& standing,
                                           const std::string& leaderless) {
  const bool is_fenced = standing.is_fenced.value_or(false);
  const bool is_cut_off = !leaderless.empty() && has_expired(standing.certificate);
  if (!is_fenced && !is_cut_off) return "";
  const std::string fenced = "the quorum's leader has fenced this node: it leads nothing";
  return has_expired(standing.certificate) ? fenced + "; " + standing.certificate->problem : fenced;
}

void MembershipReadiness::warn(const char* subject, std::string& told, const std::string& text) {
  if (told == text) return;
  told = text;
  if (text.empty()) return readiness_.set_warning(subject, nullptr);
  readiness_.set_warning(subject, [text] { return std::optional(text); });
}

}  // namespace millrace::node
