#include "node/writer/checkpoint_pacer.h"

#include <algorithm>
#include <iterator>

namespace millrace::node {

CheckpointPacer::CheckpointPacer(std::uint64_t capacity) {
  if (capacity == 0) return;
  const std::chrono::duration<double> time(kStepsPerSlice * kBytesPerStep /
                                           static_cast<double>(capacity));
  pause_ = time < kPauseMax ? std::max(std::chrono::round<Duration>(time), kPauseMin) : kPauseMax;
}

void CheckpointPacer::run(std::vector<Task> steps, const storage::RunAll& run_all) {
  for (auto end = steps.begin(); end != steps.end();) {
    const auto begin = end;
    end = is_pacing() ? std::ranges::next(begin, kStepsPerSlice, steps.end()) : steps.end();
    run_all({std::make_move_iterator(begin), std::make_move_iterator(end)});
    if (end != steps.end()) wait();
  }
}

void CheckpointPacer::wait() {
  const auto deadline = std::chrono::steady_clock::now() + pause_;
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
