#pragma once

#include "cli/capacity/plan.h"
#include "cli/output/outcome.h"
#include "cli/output/shape.h"

/// The output schema of a plan.
namespace millrace::cli {

Shape plan_shape();
/// A plan that does not fit has an error beside its item.
Outcome plan_report(const Workload& workload, const CapacityPlan& plan, const Prices& prices);

}  // namespace millrace::cli
