#pragma once

#include <functional>
#include <map>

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
  bool has_faults = false;           // some requests are slow, fail, or return a wrong bit
  bool corrupts_manifests = false;   // only the last, and only for those
  int corrupt_manifest_repeats = 0;  // further reads of such a manifest that are corrupt too
  std::function<void(const std::string& name)> on_delete = [](const std::string& /*name*/) {};

 private:
  bool corrupts_read(const std::string& name);

  Scheduler& scheduler_;
  Random& random_;
  std::map<std::string, int> corrupt_reads_left_;
};

}  // namespace millrace::sim
