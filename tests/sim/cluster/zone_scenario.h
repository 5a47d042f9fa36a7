#pragma once

#include <functional>

#include "tests/sim/cluster/cluster_client.h"
#include "tests/sim/cluster/metadata_quorum.h"

namespace millrace::sim {

/// Cuts and delays the links between six brokers in three zones, one fault after the other. Clients
/// reach all brokers. In a run without other faults it checks Z3 and Z4 of docs/invariants.md, and
/// has the LeaseOracle check Z2.
class ZoneScenario {
 public:
  struct Context {
    const ClientSurroundings& clients;
    MetadataQuorum& quorum;
    ReplicaNetwork& network;
    std::function<bool(Duration, const std::function<bool()>&)> run_until;
    /// Whether every partition has acknowledged a batch with acks=all that was made after this
    /// time.
    std::function<bool(MonotonicTime)> has_written_since;
    bool has_other_faults;
  };

  ZoneScenario(Context context, Random random) : context_(std::move(context)), random_(random) {}

  void run();

 private:
  using Links = std::function<bool(NodeId from, NodeId to)>;
  struct Cut {
    std::string_view name;
    Links links;
    bool leaves_majority = true;  // of the voters, and of each partition's replicas
  };

  Cut draw_cut();
  void cut();
  void spike();
  void for_each_link(const Links& links, const std::function<void(NodeId, NodeId)>& action) const;
  void pass(Duration time) const;
  void expect_within(Duration time, const std::function<bool()>& condition,
                     const std::string& violation) const;
  [[nodiscard]] bool holds_everywhere(bool (*condition)(const controller::Partition&)) const;
  [[nodiscard]] MonotonicTime now() const { return context_.clients.scheduler.now(); }

  const Context context_;
  Random random_;
};

}  // namespace millrace::sim
