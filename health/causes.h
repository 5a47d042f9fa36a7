#pragma once

#include "health/reasons.h"

namespace millrace::health {

/// Merges health reasons that have the same cause, and returns the shorter list for display. All
/// reasons about a node that is down become one reason, with the number of affected partitions. The
/// remaining partitions are counted by kind of fault, across topics. Pure.
HealthReasons merge_by_cause(const HealthReasons& reasons);

/// Returns the first warning of each kind, for display. Its message also counts the others, and
/// names some of their subjects. Pure.
HealthReasons merge_by_kind(const HealthReasons& warnings);

}  // namespace millrace::health
