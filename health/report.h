#pragma once

#include <vector>

#include "health/reasons.h"
#include "health/zone_safety.h"

namespace millrace::health {

struct HealthReport {
  HealthReasons reasons;   // the cluster is healthy if there are none
  HealthReasons warnings;  // what will make the cluster unhealthy later
  std::vector<RackSafety> racks;
};

/// Runs every check of health/reasons.h.
HealthReport evaluate_health(const ClusterSnapshot& cluster);

}  // namespace millrace::health
