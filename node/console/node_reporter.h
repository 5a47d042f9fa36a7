#pragma once

#include <absl/functional/any_invocable.h>

#include <functional>
#include <string>
#include <vector>

#include "node/console/cluster_link.h"
#include "node/console/lag_history.h"
#include "node/console/replica_survey.h"
#include "node/console/traffic_meter.h"
#include "node/kafka_listener/kafka_listener.h"
#include "node/shard/shard_host.h"
#include "node/traffic/zone_traffic_meter.h"

namespace millrace::node {

/// How often a node measures its traffic, and begins a survey of its replicas if none is running.
inline constexpr std::chrono::seconds kMeasuringInterval{5};
/// The pause between two slices of a survey.
inline constexpr std::chrono::milliseconds kSurveySlicePause{900};

/// Makes this node's reports, for its own console and for those of other nodes. It collects their
/// parts from the shards. Sizes and faults come from a survey in the background, because a visit to
/// all replicas at once would hold up the shards. Owned by the Console, on the HTTP loop.
class NodeReporter {
 public:
  using Done = absl::AnyInvocable<void(ReportPtr) &&>;
  /// All outlive the reporter.
  struct Context {
    NodeId node_id;
    TimestampMs started_at;
    Loop& loop;
    const Clock& clock;
    ClusterLink& link;
    std::vector<ShardHost*> shards;
    const KafkaListener& listener;
    const MemoryBudget& compression_memory;
    const ZoneTrafficMeter& zone_traffic;
    /// Returns zeros after an error.
    std::function<storage::Space()> disk_space;
    std::uint64_t memory_limit_bytes = 0;
  };

  /// The reporter adds this node's points to `history`, which outlives it.
  NodeReporter(Context context, ClusterHistory& history)
      : context_(std::move(context)), history_(history), meter_(context_.clock.now()) {}

  /// To be called every kMeasuringInterval.
  void measure();
  /// `done` is called later, or never if a shard hangs.
  void report(const ReportRequest& request, Done done);
  /// The CPU time that the shards have spent on measurements and reports.
  [[nodiscard]] double shard_cpu_seconds() const { return shard_cpu_seconds_; }

 private:
  template <class Value>
  void on_all_shards(const std::function<Value(const broker::Shard&, std::size_t index)>& read,
                     absl::AnyInvocable<void(std::vector<Value>) &&> done);
  void report_from_shards(std::function<NodeReport(const broker::Shard&)> read, Done done);
  void measure_traffic();
  void maybe_measure_lags();
  /// Both arguments have an element for each shard.
  void continue_survey(std::vector<ReplicaSurvey> parts,
                       std::vector<std::optional<TopicPartitionId>> positions);
  void report_summary(const ClusterView& view, Done done);
  [[nodiscard]] NodeSummary summary_of(const ClusterView& view,
                                       const health::NodeCondition& condition) const;
  [[nodiscard]] NodeReport topics_report(const controller::MetadataImage& image) const;
  [[nodiscard]] NodeReport history_report(const ReportRequest& request,
                                          const controller::MetadataImage& image) const;

  const Context context_;
  ClusterHistory& history_;
  TrafficMeter meter_;
  LagHistory lags_{context_.memory_limit_bytes};
  MonotonicTime next_lag_point_{};
  bool is_measuring_ = false;
  bool is_surveying_ = false;
  std::optional<ReplicaSurvey> survey_;  // the last complete one
  double shard_cpu_seconds_ = 0;
};

}  // namespace millrace::node
