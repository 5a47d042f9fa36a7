#pragma once

#include <functional>

#include "base/random.h"
#include "tests/sim/cluster/scheduler.h"
#include "tests/support/sim_bucket.h"

namespace millrace::sim {

/// The bucket of a simulated cluster, behind a network. Owner: the SimCluster.
class FaultyBucket {
 public:
  /// Both arguments outlive the bucket.
  FaultyBucket(Scheduler& scheduler, Random& random) : scheduler_(scheduler), random_(random) {}

  /// A request that has failed may still take effect later, also after its process has ended.
  Result<storage::ObjectResponse> serve(const storage::ObjectRequest& request);
  Duration delay();

  SimBucket store;
  bool has_faults = false;          // some requests are slow, fail, or return a wrong bit
  bool corrupts_manifests = false;  // only the last, and only for those
  std::function<void(const std::string& name)> on_delete = [](const std::string& /*name*/) {};

 private:
  Scheduler& scheduler_;
  Random& random_;
};

}  // namespace millrace::sim
