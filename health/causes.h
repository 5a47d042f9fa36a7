#pragma once

#include "health/reasons.h"

namespace millrace::health {

/// The same in one line for each cause: all about a node that is down is told once, with how many
/// partitions suffer from it, and of other partitions those with the same fault are counted. For a
/// person; `reasons` has each topic. Pure.
HealthReasons merge_by_cause(const HealthReasons& reasons);

}  // namespace millrace::health
