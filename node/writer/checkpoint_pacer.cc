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
    end = stopped_.is_set() ? steps.end() : std::ranges::next(begin, kStepsPerSlice, steps.end());
    run_all({std::make_move_iterator(begin), std::make_move_iterator(end)});
    if (end != steps.end()) stopped_.wait_for(pause_);
  }
}

}  // namespace millrace::node
