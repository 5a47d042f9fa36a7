#pragma once

#include <vector>

#include "cli/apply/apply_plan.h"

namespace millrace::cli {

/// Has the cluster validate every change, and returns all its objections. Changes nothing.
std::vector<Problem> validate_plan(Client& client, const ApplyPlan& plan);

/// Makes the changes in the plan's order, and stops after the first request that fails.
std::vector<Problem> execute_plan(Client& client, const ApplyPlan& plan);

}  // namespace millrace::cli
