#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "storage/write_op.h"

namespace millrace::storage {

/// How far a log is compacted. Kept in the partition's file `compaction` (docs/formats/segment.md).
/// Losing it only costs work, except for the marks, which the journal also keeps until the file is
/// written.
struct CompactionState {
  /// At time `at`, each key below `end` had only its last record, which may be a tombstone.
  struct Pass {
    Offset end;
    TimestampMs at;
    friend bool operator==(const Pass&, const Pass&) = default;
  };

  std::vector<Pass> passes;  // ends and times grow
  CompactionMarks marks;

  [[nodiscard]] Offset compacted_end() const {
    return passes.empty() ? Offset(0) : passes.back().end;
  }
  /// Tombstones below the returned offset have been the only record of their key for
  /// `retention_ms`.
  [[nodiscard]] Offset purge_end(TimestampMs now, std::int64_t retention_ms) const;
  /// Records a pass, and drops the passes that purge_end() no longer needs.
  void add_pass(Offset end, TimestampMs now, std::int64_t retention_ms);

  /// Drops the passes that end after `end`, the log's new end. Returns whether there were any.
  bool truncate_from_end(Offset end);

  friend bool operator==(const CompactionState&, const CompactionState&) = default;
};

inline constexpr const char* kCompactionFile = "compaction";

std::string format_compaction_state(const CompactionState& state);
/// Errors: kCorrupt.
Result<CompactionState> parse_compaction_state(std::string_view text);

}  // namespace millrace::storage
