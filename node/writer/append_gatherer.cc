#include "node/writer/append_gatherer.h"

#include <algorithm>
#include <utility>

namespace millrace::node {

std::size_t AppendGatherer::weight_of(std::span<const storage::WriteOp> ops) {
  std::size_t bytes = 0;
  for (const storage::WriteOp& op : ops) {
    if (std::holds_alternative<storage::NoteHighWatermarkOp>(op)) continue;
    const auto* const append = std::get_if<storage::AppendOp>(&op);
    if (append == nullptr || append->bytes.size() > kBatchBytesMax * append->sums.size())
      return kGatheredBytesMax;
    bytes += append->bytes.size();
  }
  return bytes;
}

void AppendGatherer::on_sample(double utilization, MonotonicTime now) {
  if (now - std::exchange(sampled_at_, now) > kSampleAgeMax) interval_ = Duration(0);
  if (utilization > kShortAbove) interval_ = std::clamp(2 * interval_, kIntervalMin, kIntervalMax);
  if (utilization < kRoomBelow) interval_ = std::max(interval_ - kIntervalMin, Duration(0));
}

void AppendGatherer::on_write(std::span<const storage::WriteOp> ops, MonotonicTime now) {
  const auto appends = std::ranges::count_if(ops, [](const storage::WriteOp& op) {
    return std::holds_alternative<storage::AppendOp>(op);
  });
  if (appends == 0) return;
  single_append_turns_ = appends > 1 ? 0 : std::min(single_append_turns_ + 1, kLoneTurns);
  const bool gathers = interval_ > Duration(0) && single_append_turns_ < kLoneTurns;
  gathers_until_ = gathers ? std::optional(now + interval_) : std::nullopt;
}

}  // namespace millrace::node
