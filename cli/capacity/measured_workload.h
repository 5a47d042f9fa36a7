#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "cli/capacity/plan.h"
#include "cli/context.h"

namespace millrace::cli {

/// Measures the workload of a running cluster, which may be Apache Kafka, from the timestamps of
/// the records that it received in the last `window`. What the numbers leave out is added to
/// `notes`.
Answer<Workload> measure_workload(Context& context, std::chrono::milliseconds window,
                                  std::vector<std::string>& notes);

}  // namespace millrace::cli
