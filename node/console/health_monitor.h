#pragma once

#include <optional>
#include <set>

#include "health/report.h"
#include "node/console/cluster_link.h"
#include "node/console/report_collector.h"

namespace millrace::node {

/// Evaluates the cluster's health from the metadata and the nodes' summaries, with the checks of
/// `millrace cluster health`. These visit every partition, so the monitor repeats them only when
/// their input has changed or the result is kResultAgeMax old. Owned by the ConsoleApi.
class HealthMonitor {
 public:
  static constexpr std::chrono::seconds kResultAgeMax{30};

  /// The reasons are merged by cause. The result is valid until the next call.
  const health::HealthReport& evaluate(const ClusterView& view, const CollectedReports& summaries,
                                       MonotonicTime now, TimestampMs wall_now);

 private:
  /// The input, without values that change all the time.
  struct Fingerprint {
    NodeId quorum_leader;
    std::vector<std::pair<NodeId, bool>> active_voters;
    std::map<NodeId, health::NodeCondition> conditions;
    std::set<NodeId> unreachable{};
    std::vector<std::pair<NodeId, ReplicaReport>> faults{};

    friend bool operator==(const Fingerprint&, const Fingerprint&) = default;
  };

  void set_quorum(const ClusterView& view, const CollectedReports& summaries);
  void set_node_reports(const CollectedReports& summaries);
  [[nodiscard]] Fingerprint fingerprint(const CollectedReports& summaries) const;

  controller::ImagePtr image_ = controller::MetadataImage::empty();
  health::ClusterSnapshot snapshot_;
  std::optional<Fingerprint> evaluated_;
  MonotonicTime evaluated_at_;
  health::HealthReport result_;
};

}  // namespace millrace::node
