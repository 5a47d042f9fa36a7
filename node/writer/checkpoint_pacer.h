#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/clock.h"
#include "node/loops/event.h"
#include "storage/steps.h"

namespace millrace::node {

/// Spreads the steps of one checkpoint over time, so that they take at most a third of a cloud
/// volume's operations. Commit rounds would otherwise wait in the volume's queue behind thousands
/// of syncs.
///
/// Owner: a WriterThread, which shares it with the thread that runs the checkpoint.
class CheckpointPacer {
 public:
  /// These run without a pause between them, so that the file system commits them together.
  static constexpr std::size_t kStepsPerSlice = 16;
  /// Each step adds the time that the volume needs for this many bytes to the pause after its
  /// slice. gp3 allows one operation for 42 kB of its base bandwidth, and a step takes about 1.6.
  static constexpr double kBytesPerStep = 200e3;
  static constexpr Duration kPauseMin = std::chrono::milliseconds(15);
  static constexpr Duration kPauseMax = std::chrono::milliseconds(50);

  /// `capacity` is the volume's, in bytes a second, or 0 if it is unknown.
  explicit CheckpointPacer(std::uint64_t capacity);

  [[nodiscard]] Duration pause() const { return pause_; }

  /// Runs the steps with `run_all`, and returns when all are done.
  void run(std::vector<Task> steps, const storage::RunAll& run_all);

  /// The remaining steps run at full speed. Any thread.
  void stop_pacing() { stopped_.set(); }

 private:
  Duration pause_ = kPauseMin;
  Event stopped_;
};

}  // namespace millrace::node
