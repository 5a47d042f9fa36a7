#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "proto/kafka/messages/fetch.h"
#include "tests/sim/cluster/mirror/mirror_oracle.h"
#include "tests/sim/cluster/mirror/source_script.h"
#include "tests/sim/cluster/scenario.h"

namespace millrace::sim {

/// Mirrors one topic from a scripted source while the cluster suffers its faults, and promotes it
/// in the end. It plays the operator, and the local clients that touch the topic.
class MirrorScenario final : public Scenario {
 public:
  explicit MirrorScenario(const ScenarioContext& context);

  void on_image(const controller::MetadataImage& image) override { oracle_.on_image(image); }
  /// Creates the mirror, and runs events until its topic exists.
  void start() override;
  /// Promotes the topic and checks it.
  void finish() override;
  void add_counts(EventCounts& counts) const override { counts.add(kMirrorEventNames, counts_); }
  [[nodiscard]] std::string describe() const override;

 private:
  using Action = controller::AlterMirror::Action;

  void submit(Action action);
  void create_coordinator_topic(std::int8_t key_type);
  void operate();
  void promote_twice();
  void check_replicas();
  void commit_locally();
  void abort_local_transaction();
  void check_group(std::function<void()> done);

  void check_log_starts();
  void promote(bool is_source_lost);
  void read_committed(std::size_t partition, Offset from, std::function<void()> done);
  void produce_with_copied_id(std::function<void()> done);
  /// Starts an operation, and runs events until it calls its argument.
  void await(const char* violation, const std::function<void(std::function<void()>)>& operation);
  /// Sends the request to one broker after the other until `accepts` returns true for a response.
  template <class Response, class Request>
  void retry(std::int16_t version, Request request, std::function<bool(const Response&)> accepts);
  [[nodiscard]] std::optional<broker::PartitionStats> leader_stats(std::size_t partition) const;
  [[nodiscard]] bool has_state(controller::MirrorState state) const;
  [[nodiscard]] Scheduler& scheduler() const { return cluster_.scheduler(); }

  SimCluster& cluster_;
  Random random_;
  MirrorCounts counts_{};
  MirrorOracle oracle_{cluster_.oracle(), cluster_.source()};
  SourceScript script_;
  ClusterClient client_;
  const bool promotes_early_;
  bool has_local_commit_ = false;  // of partition 0, acknowledged
  bool is_finishing_ = false;
  bool is_finished_ = false;
};

}  // namespace millrace::sim
