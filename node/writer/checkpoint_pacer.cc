#include "node/writer/checkpoint_pacer.h"

#include <algorithm>
#include <iterator>

namespace millrace::node {

CheckpointPacer::CheckpointPacer(std::uint64_t capacity) : is_pacing_(capacity > 0) {
  if (capacity == 0) return;
  const std::chrono::duration<double> interval(kStepsPerSlice * kBytesPerStep /
                                               static_cast<double>(capacity));
  slice_interval_ =
      interval < kSliceIntervalMax ? std::chrono::round<Duration>(interval) : kSliceIntervalMax;
}

void CheckpointPacer::run(std::vector<Task> steps, const storage::RunAll& run_all) {
  for (auto end = steps.begin(); end != steps.end();) {
    const auto begin = end;
    end = is_pacing() ? std::ranges::next(begin, kStepsPerSlice, steps.end()) : steps.end();
    const auto next_slice_at = std::chrono::steady_clock::now() + slice_interval_;
    run_all({std::make_move_iterator(begin), std::make_move_iterator(end)});
    if (end != steps.end()) pause_until(next_slice_at);
  }
}

void CheckpointPacer::pause_until(std::chrono::steady_clock::time_point deadline) {
  const MutexLock lock(mutex_);
  while (is_pacing_ && stopped_.wait_until(mutex_, deadline) != std::cv_status::timeout) continue;
}

void CheckpointPacer::stop_pacing() {
  const MutexLock lock(mutex_);
  is_pacing_ = false;
  stopped_.notify_all();
}

bool CheckpointPacer::is_pacing() const {
  const MutexLock lock(mutex_);
  return is_pacing_;
}

}  // namespace millrace::node
