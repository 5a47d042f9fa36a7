#pragma once

#include "base/result.h"
#include "node/config/node_config.h"

namespace millrace::node {

/// Sets the memory limit and the number of loops, and lowers the defaults of the budgets to their
/// shares of the limit. Adds a warning if the settings do not fit the limit or the machine. Errors:
/// kInvalidConfig if millrace.memory.bytes is too small.
Status apply_machine_limits(const MachineLimits& machine, NodeConfig& config);

}  // namespace millrace::node
