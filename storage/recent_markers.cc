#include "storage/recent_markers.h"

#include <algorithm>

namespace millrace::storage {

void RecentMarkers::on_records(const kafka::BatchHeader& header, Offset open_from) {
  if (!open_.empty() && open_.back().open_from == open_from &&
      open_.back().range.end == header.base_offset) {
    open_.back().range.end = header.end_offset();
    return;
  }
  if (open_.size() == kRangesWhileOpenMax) open_.erase(open_.begin());
  open_.push_back({open_from, {header.base_offset, header.end_offset()}});
}

void RecentMarkers::on_marker(Offset offset, Offset open_from, bool is_commit) {
  std::erase_if(open_, [&](const OpenRun& run) {
    if (run.open_from == open_from && !is_commit) add({run.range.begin, run.range.end, offset});
    return run.open_from == open_from;
  });
  add({offset, offset + 1, offset});
  forget_oldest(ranges_, open_.empty() ? kRangesMax : kRangesWhileOpenMax);
}

void RecentMarkers::forget_oldest(std::vector<Range>& ranges, std::size_t kept) const {
  while (ranges.size() > kept) {
    const bool reaches_log_start = ranges[0].begin < log_start_ && log_start_ <= ranges[0].end;
    ranges.erase(ranges.begin() + (reaches_log_start ? 1 : 0));
  }
}

std::vector<RecentMarkers::Range> RecentMarkers::ranges() const {
  std::vector<Range> kept = ranges_;
  forget_oldest(kept, kRangesMax);
  return kept;
}

void RecentMarkers::add(Range range) {
  auto next = std::ranges::lower_bound(ranges_, range.begin, {}, &Range::end);
  while (next != ranges_.end() && next->begin <= range.end) {
    range = {std::min(range.begin, next->begin), std::max(range.end, next->end), range.last_marker};
    next = ranges_.erase(next);
  }
  ranges_.insert(next, range);
}

/// A range that loses its last marker is dropped entirely: its records may still be committed.
void RecentMarkers::truncate(Offset end) {
  std::erase_if(ranges_, [&](const Range& range) {
    return range.last_marker >= end && range.end > log_start_;
  });
  std::erase_if(open_, [&](const OpenRun& run) { return run.range.end > end; });
}

void RecentMarkers::restore(std::vector<Range> ranges) {
  ranges_ = std::move(ranges);
  for (Range& range : ranges_) range.last_marker = ranges_.back().end + -1;
}

Offset RecentMarkers::skip_forward(Offset offset) const {
  const auto range = std::ranges::upper_bound(ranges_, offset, {}, &Range::end);
  return range != ranges_.end() && range->begin <= offset ? range->end : offset;
}

Offset RecentMarkers::skip_backward(Offset end) const {
  const auto range = std::ranges::lower_bound(ranges_, end, {}, &Range::end);
  return range != ranges_.end() && range->begin < end ? range->begin : end;
}

}  // namespace millrace::storage
