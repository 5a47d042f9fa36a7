#pragma once

#include <map>
#include <memory>
#include <optional>

#include "proto/kafka/messages/manage_maintenance.h"
#include "tests/sim/cluster/scenario.h"

namespace millrace::sim {

/// Each broker has an agent that takes the turn for maintenance, restarts the broker, and returns
/// the turn. Copies of its requests arrive late, as they do after a timeout. Checks that no two
/// agents hold the turn, that no turn is granted while another broker is down or out of sync, and
/// that all agents get turns once the faults have ended.
class MaintenanceScenario final : public Scenario {
 public:
  explicit MaintenanceScenario(const ScenarioContext& context)
      : cluster_(context.cluster), random_(context.random) {}

  void start() override;
  void on_faults_ended() override { restarts_brokers_ = false; }
  void check_idle() override;
  void on_image(const controller::MetadataImage& image) override;
  void add_counts(EventCounts& counts) const override { counts.add("turn held", turns_); }

 private:
  using Request = kafka::ManageMaintenanceRequest;
  using Response = kafka::ManageMaintenanceResponse;
  struct Agent {
    NodeId node;
    ClusterClient client;
    std::uint64_t turns = 0;
  };

  void send(Agent& agent, const Request& request, std::function<void(const Response*)> done);
  void pause(std::function<void()> next);
  void begin(Agent& agent);
  void hold(Agent& agent, Offset grant);
  void end(Agent& agent);

  SimCluster& cluster_;
  Random& random_;
  std::vector<std::unique_ptr<Agent>> agents_;
  /// From the response that grants the turn until the agent's first request to end it.
  std::optional<NodeId> holder_;
  Offset checked_grant_ = kNoOffset;
  std::uint64_t turns_ = 0;
  bool restarts_brokers_ = true;
  bool is_finished_ = false;
};

}  // namespace millrace::sim
