#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <string>
#include <vector>

#include "storage/log/log.h"
#include "storage/recovery.h"
#include "storage/writer/directory_writer.h"

namespace millrace::node {

/// A partition's directory to open.
struct LogToRecover {
  std::string topic;
  storage::RecoveryInput input;
};

/// An open log on its way to its shard, and what its directory's writer has to know of it.
struct RecoveredLog {
  storage::OpenLog open;
  std::unique_ptr<storage::Log> log;
};

/// Recovers all of them with `run_all`, and waits. `progress` is called with the number done so
/// far, from any thread, one call at a time. The logs together keep about `producers_max` producers
/// at most. Errors: the first that occurred; a damaged log is not an error.
Result<std::vector<RecoveredLog>> recover_logs(storage::FileSystem& files,
                                               const storage::RunAll& run_all,
                                               std::vector<LogToRecover> logs,
                                               absl::AnyInvocable<void(std::size_t done)> progress,
                                               std::size_t producers_max = SIZE_MAX);

}  // namespace millrace::node
