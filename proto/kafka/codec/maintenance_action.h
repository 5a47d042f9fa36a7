#pragma once

#include <cstdint>

namespace millrace::kafka {

/// The `action` of a ManageMaintenance request. The first needs Describe on the cluster, and the
/// others need Alter.
enum class MaintenanceAction : std::int8_t { kDescribe = 0, kBegin = 1, kEnd = 2 };

}  // namespace millrace::kafka
