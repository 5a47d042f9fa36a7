#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "cli/commands/group_view.h"

namespace millrace::cli {

/// How far a group is behind in one partition. Nothing where that is not known.
struct PartitionLag {
  GroupPartition id;
  bool has_commit = false;
  std::optional<std::int64_t> records;
  std::optional<std::int64_t> seconds;
  std::int64_t deleted = 0;  // of the records, those below the log start
};

/// How far a group is behind in all partitions whose lag is known.
struct GroupLag {
  std::optional<std::int64_t> records;  // nothing if no partition's is known
  std::optional<std::int64_t> seconds;  // of the oldest record
  int without_commit = 0;               // partitions that members read and never commit
  int without_end = 0;                  // committed, but no leader tells where they end

  [[nodiscard]] int unknown() const { return without_commit + without_end; }
};

GroupLag sum_of(const std::vector<PartitionLag>& partitions);

}  // namespace millrace::cli
