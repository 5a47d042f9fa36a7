#pragma once

#include "health/reasons.h"

namespace millrace::health {

/// Returns one reason for each cause, as a summary for people. All reasons about a node that is
/// down become one, with the number of affected partitions. Other partitions are counted by fault,
/// across topics. Pure.
HealthReasons merge_by_cause(const HealthReasons& reasons);

}  // namespace millrace::health
