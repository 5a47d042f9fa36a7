#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "tests/sim/cluster/fault_injector.h"
#include "tests/sim/cluster/transactions/transaction_oracle.h"

namespace millrace::sim {

/// How often each kind of event has happened. With --every-kind, no count may remain 0.
struct EventCounts {
  std::map<std::string_view, std::uint64_t> by_name;

  void add(std::string_view name, std::uint64_t count) { by_name[name] += count; }
  void add(std::span<const std::string_view> names, std::span<const std::uint64_t> counts) {
    for (std::size_t i = 0; i < names.size(); ++i) add(names[i], counts[i]);
  }
};

struct ScenarioContext {
  SimCluster& cluster;
  Random& random;  // of the whole run
  MainWorkload& workload;
  FaultInjector& faults;
  TransactionOracle& transactions;
};

/// The clients and checks of one feature. Any set of scenarios can share a run. CONTRIBUTING.md
/// says how to add one. Owner: the ClusterWorld.
class Scenario {
 public:
  virtual ~Scenario() = default;

  // The steps of a run, in their order. Each may run events.
  /// The cluster has formed, and has no faults yet.
  virtual void start() {}
  /// The random faults have begun.
  virtual void inject_faults() {}
  virtual void on_faults_ended() {}
  /// The main topic accepts writes again.
  virtual void on_recovered() {}
  /// The main workload still runs. The scenario that has started last finishes first.
  virtual void finish() {}
  /// The main workload has stopped, and its records are checked.
  virtual void check_idle() {}
  /// For checks that may leave a broker down or a partition offline.
  virtual void check_last() {}

  /// Called for every committed image from start() on.
  virtual void on_image(const controller::MetadataImage& /*image*/) {}
  /// While this is true, the files of the replicas are not compared.
  [[nodiscard]] virtual bool has_corrupted_files() const { return false; }
  virtual void add_counts(EventCounts& /*counts*/) const {}
  [[nodiscard]] virtual std::string describe() const { return ""; }
};

}  // namespace millrace::sim
