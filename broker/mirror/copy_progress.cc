#include "broker/mirror/copy_progress.h"

#include <algorithm>

namespace millrace::broker {

void CopyProgress::on_fetched(Offset source_start, Offset source_end, MonotonicTime now) {
  source_start_ = source_start;
  source_end_ = source_end;
  highest_source_end_ = std::max(highest_source_end_, source_end);
  write_rate_.observe(static_cast<double>(highest_source_end_.value()), now);
}

void CopyProgress::on_committed(const Step& step, MonotonicTime now) {
  if (step.copied_end >= target_) {
    caught_up_at_ = std::max(caught_up_at_, target_seen_at_);
    target_ = step.source_end;
    target_seen_at_ = step.seen_at;
  }
  if (step.copied_end >= step.source_end) caught_up_at_ = std::max(caught_up_at_, step.seen_at);
  copied_offsets_ += step.copied_offsets;
  copy_rate_.observe(static_cast<double>(copied_offsets_), now);
}

void CopyProgress::fill(CopyStats& stats, TimestampMs now) const {
  stats.source_end = source_end_;
  stats.source_start = source_start_;
  if (source_end_ != kNoOffset)
    stats.lag = std::max<std::int64_t>(0, source_end_ - std::max(stats.copied_end, source_start_));
  stats.behind_ms = std::max<std::int64_t>(0, now - caught_up_at_);
  stats.copied_per_second = copy_rate_.per_second();
  stats.written_per_second = write_rate_.per_second();
}

}  // namespace millrace::broker
