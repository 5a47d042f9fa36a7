#include "storage/segment/segment_list.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/segment/sum.h"

namespace millrace::storage {

LogSegment make_empty_segment(const std::string& directory, Offset base) {
  LogSegment segment;
  segment.files = std::make_shared<SegmentFiles>(SegmentFiles{directory, base, nullptr});
  segment.end_offset = base;
  segment.index = std::make_shared<SegmentIndex>();
  return segment;
}

SegmentList::SegmentList(std::vector<LogSegment> segments) : segments_(std::move(segments)) {
  CHECK(!segments_.empty());
  CHECK(active().index != nullptr);
}

std::size_t SegmentList::number_of(Offset offset) const {
  const auto after = std::ranges::upper_bound(
      segments_, offset, {}, [](const LogSegment& segment) { return segment.files->base_offset; });
  return after == segments_.begin() ? 0 : static_cast<std::size_t>(after - segments_.begin()) - 1;
}

std::uint64_t SegmentList::bytes() const {
  std::uint64_t total = 0;
  for (const LogSegment& segment : segments_) total += segment.bytes;
  return total;
}

// --- Appends ---

void SegmentList::begin_append(TimestampMs now) {
  LogSegment& segment = segments_.back();
  unwritten_.push_back(
      {segment.end_offset, segment.max_timestamp, segment.max_timestamp_offset, segment.bytes});
  if (segment.first_append == kNoTimestamp) segment.first_append = now;
  segment.last_append = now;
}

void SegmentList::add_batch(const kafka::BatchHeader& header, std::uint32_t checksum,
                            std::uint32_t index_interval_bytes) {
  LogSegment& segment = segments_.back();
  index_batch(segment, header, checksum, index_interval_bytes);
  segment.bytes += header.total_bytes();
  segment.end_offset = header.end_offset();
}

void SegmentList::on_written(Offset written_end) {
  while (!unwritten_.empty() && unwritten_.front().end_offset < written_end) unwritten_.pop_front();
}

void SegmentList::undo_unwritten(Offset written_end) {
  const std::size_t size_before = size();
  while (size() > 1 && active().files->base_offset > written_end) segments_.pop_back();
  LogSegment& segment = segments_.back();
  CHECK_MSG(segment.index != nullptr && !segment.saved,
            "a segment was saved before it was written");
  if (size() < size_before)
    segment.index = std::make_shared<SegmentIndex>(*segment.index);  // plans share the old one
  for (; !unwritten_.empty(); unwritten_.pop_back()) {
    const Unwritten& before = unwritten_.back();
    CHECK(before.end_offset >= written_end);
    if (before.end_offset < segment.files->base_offset) continue;
    segment.bytes = before.bytes;
    segment.max_timestamp = before.max_timestamp;
    segment.max_timestamp_offset = before.max_timestamp_offset;
  }
  segment.end_offset = written_end;
  segment.index->cut(static_cast<std::uint32_t>(written_end - segment.files->base_offset),
                     segment.bytes);
  restore_first_times(segment);
}

void SegmentList::roll(const std::string& directory) {
  segments_.push_back(make_empty_segment(directory, active().end_offset));
}

void SegmentList::on_saved(Offset base, std::uint64_t bytes) {
  LogSegment& segment = segments_[number_of(base)];
  if (&segment == &active() && segment.files->base_offset == base && bytes <= segment.bytes)
    segment.saved_bytes = bytes;
  const bool is_current = segment.files->base_offset == base && segment.bytes == bytes;
  if (!is_current || &segment == &active() || segment.saved) return;
  segment.saved = true;
  if (segment.index->is_tail()) return segment.index.reset();
  add_loaded_index(segment);
}

// --- Removal ---

SegmentList::Files SegmentList::remove_below(Offset offset) {
  Files removed;
  for (const LogSegment& segment : segments_) {
    if (is_pinned_ || &segment == &active() || segment.end_offset > offset) break;
    removed.push_back(segment.files);
    erase_loaded_index(segment.files->base_offset);
  }
  segments_.erase(segments_.begin(), segments_.begin() + std::ssize(removed));
  return removed;
}

SegmentList::Files SegmentList::truncate(std::size_t number, SegmentPrefix kept) {
  Files removed;
  for (std::size_t i = number + 1; i < size(); ++i) removed.push_back(segments_[i].files);
  segments_.resize(number + 1);
  LogSegment& segment = segments_.back();
  segment.index = std::move(kept.index);
  segment.saved = false;
  segment.saved_bytes = 0;
  segment.bytes = kept.bytes;
  segment.end_offset = kept.end_offset;
  segment.max_timestamp = kept.max_timestamp;
  segment.max_timestamp_offset = kept.max_timestamp_offset;
  segment.bytes_since_entry = 0;
  restore_first_times(segment);
  std::erase_if(loaded_, [&](const LoadedIndex& index) {
    return index.segment_base >= segment.files->base_offset;
  });
  return removed;
}

void SegmentList::replace(const LogSegment& compacted, std::size_t count) {
  const auto first =
      segments_.begin() + static_cast<std::ptrdiff_t>(number_of(compacted.files->base_offset));
  *first = compacted;
  first->index.reset();  // loaded from its files when needed
  segments_.erase(first + 1, first + static_cast<std::ptrdiff_t>(count));
}

// --- Reads ---

std::uint64_t SegmentList::readable_bytes(const LogSegment& segment) const {
  const auto first =
      std::ranges::lower_bound(unwritten_, segment.files->base_offset, {}, &Unwritten::end_offset);
  const bool is_within = first != unwritten_.end() && first->end_offset < segment.end_offset;
  return is_within ? first->bytes : segment.bytes;
}

ReadPlan SegmentList::plan_read(const LogRef& log, std::size_t number, Offset from, Offset limit,
                                std::size_t max_bytes) {
  const LogSegment& segment = segments_[number];
  const Offset base = segment.files->base_offset;
  ReadPlan plan{.id = log.id,
                .files = segment.files,
                .from = std::max(from, base),
                .limit = limit,
                .max_bytes = max_bytes,
                .position = 0,
                .end = readable_bytes(segment),
                .generation = log.generation,
                .index = nullptr};
  if (segment.index == nullptr) return plan;
  const auto relative = static_cast<std::uint32_t>(plan.from - base);
  if (relative < segment.index->first_covered_offset()) {
    plan.ends_early = segment.saved_bytes < plan.end;
    plan.end = segment.saved_bytes;
    return plan;
  }
  plan.position = std::min(segment.index->read_position(relative), plan.end);
  if (&segment != &active()) {
    plan.index = segment.index;
    const auto used = std::ranges::find(loaded_, base, &LoadedIndex::segment_base);
    if (used != loaded_.end()) {
      used->idle_seconds = 0;
      std::rotate(used, used + 1, loaded_.end());
    }
    return plan;
  }
  // The active segment's index keeps growing, so the plan copies the checksums that it needs: from
  // the position to which the reader may fall back, to the farthest end of a read of max_bytes.
  const auto [first, last] = segment.index->range_around(relative, plan.end);
  const std::uint64_t reach = std::min(plan.end, last + max_bytes + 1);
  plan.index = std::make_shared<const SegmentIndex>(segment.index->sums_between(first, reach));
  return plan;
}

std::vector<ReadPlan> SegmentList::plan_find_by_time(const LogRef& log, TimestampMs timestamp,
                                                     Offset from, Offset limit) {
  constexpr std::size_t kStepBytes = 1 << 20;
  std::vector<ReadPlan> plans;
  for (std::size_t number = 0; number < size(); ++number) {
    const LogSegment& segment = segments_[number];
    const Offset base = segment.files->base_offset;
    if (segment.end_offset <= from || base >= limit || segment.max_timestamp < timestamp) continue;
    const auto older =
        segment.index ? segment.index->floor_offset_by_time(timestamp) : std::nullopt;
    Offset first = std::max(from, older ? base + *older + 1 : base);
    if (segment.index && first < base + segment.index->first_covered_offset()) {
      plans.push_back(plan_read(log, number, first, limit, kStepBytes));
      first = base + segment.index->first_covered_offset();
    }
    ReadPlan& plan = plans.emplace_back(plan_read(log, number, first, limit, kStepBytes));
    if (&segment != &active()) continue;
    // The search may continue to the end of the segment.
    const auto relative = static_cast<std::uint32_t>(plan.from - base);
    plan.index = std::make_shared<const SegmentIndex>(segment.index->sums_between(
        segment.index->range_around(relative, plan.end).first, plan.end));
  }
  return plans;
}

// --- Indexes ---

void SegmentList::install_index(const ReadPlan& plan, std::shared_ptr<SegmentIndex> index) {
  const SegmentFiles& files = *plan.files;
  LogSegment& segment = segments_[number_of(files.base_offset)];
  if (segment.files.get() != &files) return;
  if (segment.index != nullptr) {
    // The tail may have become shorter since the read began.
    if (segment.index->is_tail() && index->agrees() &&
        find_sum(index->sums(), segment.index->offsets().front().position))
      segment.index = std::make_shared<SegmentIndex>(segment.index->with_head(*index));
    return;
  }
  if (plan.end != segment.bytes) return;  // the segment was still active
  segment.index = std::move(index);
  add_loaded_index(segment);
}

void SegmentList::pin_index(std::size_t number, const std::shared_ptr<const SegmentIndex>& index) {
  LogSegment& segment = segments_[number];
  if (!segment.index) segment.index = std::make_shared<SegmentIndex>(*index);
  erase_loaded_index(segment.files->base_offset);
}

void SegmentList::add_loaded_index(const LogSegment& segment) {
  loaded_.push_back({segment.files->base_offset, segment.index->bytes()});
  if (loaded_.size() > kLoadedIndexesMax) release_index(loaded_.front().segment_base);
}

void SegmentList::erase_loaded_index(Offset segment_base) {
  std::erase_if(loaded_,
                [&](const LoadedIndex& index) { return index.segment_base == segment_base; });
}

void SegmentList::age_indexes() {
  for (LoadedIndex& index : loaded_) ++index.idle_seconds;
}

void SegmentList::release_index(Offset segment_base) {
  segments_[number_of(segment_base)].index.reset();
  erase_loaded_index(segment_base);
}

std::uint64_t SegmentList::unsaved_index_bytes() const {
  std::uint64_t bytes = 0;
  for (const LogSegment& segment : segments_) bytes += segment.saved ? 0 : segment.index->bytes();
  return bytes;
}

void SegmentList::shrink_active_index() {
  LogSegment& segment = segments_.back();
  segment.index = std::make_shared<SegmentIndex>(segment.index->tail(segment.saved_bytes));
}

void SegmentList::check_invariants() const {
  for (std::size_t i = 0; i < size(); ++i) {
    const LogSegment& segment = segments_[i];
    const bool is_last = i + 1 == size();
    const bool is_sorted = segment.files->base_offset <= segment.end_offset &&
                           (is_last || segment.end_offset <= segments_[i + 1].files->base_offset);
    CHECK_MSG(is_sorted, segment.files->directory + describe());
    CHECK_MSG(segment.index != nullptr || (segment.saved && !is_last),
              segment.files->directory + describe());
  }
  CHECK(loaded_.size() <= kLoadedIndexesMax);
}

std::string SegmentList::describe() const {
  std::string text;
  for (const LogSegment& segment : segments_) {
    text += fmt::format("\n  segment {} end={} bytes={}", segment.files->base_offset.value(),
                        segment.end_offset.value(), segment.bytes);
  }
  return text;
}

}  // namespace millrace::storage
