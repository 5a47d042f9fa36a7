#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "cli/capacity/plan.h"
#include "cli/context.h"

namespace millrace::cli {

/// The workload of a running cluster, Apache Kafka too, by the timestamps of the records that it
/// got in the last `window`. What the numbers leave out is added to `notes`.
Answer<Workload> measure_workload(Context& context, std::chrono::milliseconds window,
                                  std::vector<std::string>& notes);

}  // namespace millrace::cli
