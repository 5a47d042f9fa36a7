#pragma once

#include <chrono>

#include "storage/writer/directory_writer.h"

namespace millrace::node {

/// A directory that was written to gets a checkpoint at least this often, so that recovery after a
/// crash has little to read.
inline constexpr std::chrono::milliseconds kCheckpointInterval = std::chrono::seconds(60);
/// The same once more was written than the default journal allows. A larger journal is then about
/// to start its own checkpoint, which would follow one of the timer within seconds.
inline constexpr std::chrono::milliseconds kBusyCheckpointInterval = std::chrono::minutes(5);

/// A checkpoint that follows the last one sooner is not paced: the journal fills too quickly.
inline constexpr std::chrono::milliseconds kPacedCheckpointIntervalMin = std::chrono::seconds(10);

/// Between the beginnings of two checkpoints: one that fails for lack of space must not spin.
inline constexpr std::chrono::milliseconds kCheckpointPause(20);

/// Whether a checkpoint that the writer wants may begin, `elapsed` after the last one. On a full
/// disk the writer wants one after the other, which must not prevent the end of its thread.
[[nodiscard]] inline bool may_repeat_checkpoint(std::chrono::nanoseconds elapsed, bool is_finishing,
                                                bool has_new_rounds) {
  return elapsed >= kCheckpointPause && (!is_finishing || has_new_rounds);
}

/// Whether the timer asks for a checkpoint. `elapsed` and `written_bytes` count from the last one.
[[nodiscard]] inline bool is_checkpoint_due(std::chrono::nanoseconds elapsed,
                                            std::uint64_t written_bytes, bool has_deferred_files) {
  if (written_bytes > storage::kCheckpointEveryBytes) return elapsed >= kBusyCheckpointInterval;
  return (written_bytes > 0 || has_deferred_files) && elapsed >= kCheckpointInterval;
}

}  // namespace millrace::node
