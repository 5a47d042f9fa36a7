#pragma once

#include <optional>
#include <string>

#include "base/clock.h"
#include "node/assembly/readiness.h"
#include "node/peer/peer_counters.h"

namespace millrace::node {

/// /readyz reports a quorum without a leader only after this time, which is longer than an election
/// takes.
inline constexpr Duration kLeaderlessNotice = std::chrono::seconds(10);

/// Updates /readyz with the node's membership in the cluster after startup. A fenced broker leads
/// no partition and is not ready. A quorum without a leader, an expired lease and a certificate
/// problem are warnings.
///
/// Owner: ClusterMember. On the metadata loop.
class MembershipReadiness {
 public:
  /// What the node knows now.
  struct MembershipState {
    /// Whether this process is fenced in the newest local metadata; nothing if it is not
    /// registered.
    std::optional<bool> is_fenced = std::nullopt;
    /// Set while this node knows of no quorum leader: the text of describe(QuorumStanding).
    std::optional<std::string> leaderless = std::nullopt;
    std::optional<CertificateSample> certificate = std::nullopt;
    bool is_lease_expired = false;
  };

  explicit MembershipReadiness(Readiness& readiness) : readiness_(readiness) {}
  ~MembershipReadiness();
  MembershipReadiness(const MembershipReadiness&) = delete;
  MembershipReadiness& operator=(const MembershipReadiness&) = delete;

  /// To be called at every tick.
  void update(MonotonicTime now, const MembershipState& standing);

 private:
  [[nodiscard]] std::string missing_leader(MonotonicTime now, const MembershipState& standing);
  [[nodiscard]] std::string exclusion(const MembershipState& standing,
                                      const std::string& leaderless);
  void warn(const char* subject, std::string& told, const std::string& text);

  Readiness& readiness_;
  bool has_served_ = false;  // was unfenced once; until then, startup reports its own reasons
  std::optional<MonotonicTime> leaderless_since_;
  // The texts that /readyz shows now; empty if there is nothing to report.
  std::string exclusion_;
  std::string quorum_;
  std::string certificate_;
  std::string lease_;
};

}  // namespace millrace::node
