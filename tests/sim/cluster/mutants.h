#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "tests/sim/cluster/cluster_plan.h"

namespace millrace::sim {

/// Checks which planted bugs the seeds starting at `from` detect: all bugs, or only the one in
/// `name`. `is_well` runs one seed. Returns the exit code, which is 2 in a build without planted
/// bugs.
int find_mutants(std::uint64_t from, const std::string& name, ScenarioFlags scenarios,
                 const std::function<bool(std::uint64_t seed)>& is_well);

}  // namespace millrace::sim
