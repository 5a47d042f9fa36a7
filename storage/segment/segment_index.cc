#include "storage/segment/segment_index.h"

#include <algorithm>

#include "storage/segment/sum.h"

namespace millrace::storage {

void SegmentIndex::add_offset(OffsetEntry entry) {
  if (!offsets_.empty() && (entry.relative_offset <= offsets_.back().relative_offset ||
                            entry.position <= offsets_.back().position)) {
    return;
  }
  offsets_.push_back(entry);
}

void SegmentIndex::add_time(TimeEntry entry) {
  if (!times_.empty() && (entry.timestamp <= times_.back().timestamp ||
                          entry.relative_offset <= times_.back().relative_offset)) {
    return;
  }
  times_.push_back(entry);
}

void SegmentIndex::add_sum(SumEntry entry) {
  CHECK(sums_.empty() || entry.position > sums_.back().position);
  sums_.push_back(entry);
}

/// The first entry above `relative_offset`.
std::vector<SegmentIndex::OffsetEntry>::const_iterator SegmentIndex::entry_above(
    std::uint32_t relative_offset) const {
  return std::upper_bound(offsets_.begin(), offsets_.end(), relative_offset,
                          [](std::uint32_t wanted, const OffsetEntry& entry) {
                            return wanted < entry.relative_offset;
                          });
}

std::uint64_t SegmentIndex::floor_position(std::uint32_t relative_offset) const {
  // An entry names the last offset of its batch: a batch may hold `relative_offset` although its
  // entry is larger, so only entries at or below it are safe to start from.
  const auto above = entry_above(relative_offset);
  return above == offsets_.begin() ? 0 : std::prev(above)->position;
}

std::uint64_t SegmentIndex::read_position(std::uint32_t relative_offset) const {
  const auto above = entry_above(relative_offset);
  if (above == offsets_.begin()) return 0;
  const OffsetEntry& floor = *std::prev(above);
  if (floor.relative_offset == relative_offset) return batch_at_or_before(floor.position);
  const auto next = sum_above(floor.position);
  return next == sums_.end() ? batch_at_or_before(floor.position) : next->position;
}

SegmentIndex::Range SegmentIndex::range_around(std::uint32_t relative_offset,
                                               std::uint64_t segment_bytes) const {
  constexpr std::ptrdiff_t kEntriesBack = 2;  // one of them may be wrong
  const auto above = entry_above(relative_offset);
  Range range{0, above == offsets_.end() ? segment_bytes : above->position};
  if (above - offsets_.begin() >= kEntriesBack)
    range.first = batch_at_or_before((above - kEntriesBack)->position);
  return range;
}

/// The first sum of a batch above `position`.
std::vector<SumEntry>::const_iterator SegmentIndex::sum_above(std::uint64_t position) const {
  return std::upper_bound(
      sums_.begin(), sums_.end(), position,
      [](std::uint64_t wanted, const SumEntry& entry) { return wanted < entry.position; });
}

std::uint64_t SegmentIndex::batch_at_or_before(std::uint64_t position) const {
  const auto above = sum_above(position);
  return above == sums_.begin() ? 0 : std::prev(above)->position;
}

std::optional<std::uint32_t> SegmentIndex::floor_offset_by_time(TimestampMs timestamp) const {
  const auto first = std::lower_bound(
      times_.begin(), times_.end(), timestamp,
      [](const TimeEntry& entry, TimestampMs wanted) { return entry.timestamp < wanted; });
  if (first == times_.begin()) return std::nullopt;
  return std::prev(first)->relative_offset;
}

std::uint32_t SegmentIndex::relative_offset_at(std::uint64_t position) const {
  const auto found = std::find_if(offsets_.begin(), offsets_.end(), [&](const OffsetEntry& entry) {
    return entry.position == position;
  });
  return found == offsets_.end() ? 0 : found->relative_offset;
}

std::uint64_t SegmentIndex::entry_at_or_before(std::uint64_t position) const {
  const auto after = std::upper_bound(
      offsets_.begin(), offsets_.end(), position,
      [](std::uint64_t wanted, const OffsetEntry& entry) { return wanted < entry.position; });
  return after == offsets_.begin() ? 0 : std::prev(after)->position;
}

bool SegmentIndex::agrees() const {
  return std::all_of(offsets_.begin(), offsets_.end(), [&](const OffsetEntry& entry) {
    return find_sum(sums_, entry.position).has_value();
  });
}

SegmentIndex SegmentIndex::sums_between(std::uint64_t from, std::uint64_t to) const {
  const auto at = [&](std::uint64_t position) {
    return std::lower_bound(
        sums_.begin(), sums_.end(), position,
        [](const SumEntry& entry, std::uint64_t wanted) { return entry.position < wanted; });
  };
  SegmentIndex part;
  part.sums_.assign(at(from), at(std::max(from, to)));
  return part;
}

void SegmentIndex::cut(std::uint32_t relative_offset, std::uint64_t position) {
  std::erase_if(offsets_, [&](const OffsetEntry& entry) {
    return entry.relative_offset >= relative_offset || entry.position >= position;
  });
  std::erase_if(times_,
                [&](const TimeEntry& entry) { return entry.relative_offset >= relative_offset; });
  std::erase_if(sums_, [&](const SumEntry& entry) { return entry.position >= position; });
}

SegmentIndex SegmentIndex::tail(std::uint64_t saved_bytes) const {
  const auto unsaved = std::ranges::lower_bound(offsets_, saved_bytes, {}, &OffsetEntry::position);
  if (unsaved - offsets_.begin() <= kTailEntries) return *this;
  const auto first = unsaved - kTailEntries;
  SegmentIndex tail = sums_between(first->position, UINT64_MAX);
  tail.offsets_.assign(first, offsets_.end());
  // The time entry before has the largest timestamp of the head.
  const auto time =
      std::ranges::lower_bound(times_, first->relative_offset, {}, &TimeEntry::relative_offset);
  tail.times_.assign(time == times_.begin() ? time : time - 1, times_.end());
  const EntryCounts all = counts();
  tail.head_ = {all.offsets - tail.offsets_.size(), all.times - tail.times_.size(),
                all.sums - tail.sums_.size()};
  return tail;
}

SegmentIndex SegmentIndex::with_head(SegmentIndex saved) const {
  saved.cut(offsets_.front().relative_offset, offsets_.front().position);
  for (const OffsetEntry& entry : offsets_) saved.add_offset(entry);
  for (const TimeEntry& entry : times_) saved.add_time(entry);
  saved.sums_.reserve(saved.sums_.size() + sums_.size());
  saved.sums_.insert(saved.sums_.end(), sums_.begin(), sums_.end());
  return saved;
}

std::vector<std::uint8_t> SegmentIndex::encode_offsets() const {
  std::vector<std::uint8_t> bytes(offsets_.size() * kOffsetEntryBytes);
  std::uint8_t* at = bytes.data();
  for (const OffsetEntry& entry : offsets_) {
    store_be(at, entry.relative_offset);
    store_be(at + 4, entry.position);
    at += kOffsetEntryBytes;
  }
  return bytes;
}

std::vector<std::uint8_t> SegmentIndex::encode_times() const {
  std::vector<std::uint8_t> bytes(times_.size() * kTimeEntryBytes);
  std::uint8_t* at = bytes.data();
  for (const TimeEntry& entry : times_) {
    store_be(at, entry.timestamp.value());
    store_be(at + 8, entry.relative_offset);
    at += kTimeEntryBytes;
  }
  return bytes;
}

SegmentIndex SegmentIndex::decode(ByteView offsets, ByteView times, ByteView sums,
                                  std::uint64_t segment_bytes) {
  SegmentIndex index;
  for (; offsets.size() >= kOffsetEntryBytes; offsets = offsets.subspan(kOffsetEntryBytes)) {
    const OffsetEntry entry{load_be<std::uint32_t>(offsets.data()),
                            load_be<std::uint32_t>(offsets.data() + 4)};
    const auto before = index.offsets_.size();
    if (entry.position >= segment_bytes) break;
    index.add_offset(entry);
    if (index.offsets_.size() == before) break;
  }
  for (; times.size() >= kTimeEntryBytes; times = times.subspan(kTimeEntryBytes)) {
    const auto before = index.times_.size();
    index.add_time({TimestampMs(load_be<std::int64_t>(times.data())),
                    load_be<std::uint32_t>(times.data() + 8)});
    if (index.times_.size() == before) break;
  }
  index.sums_ = decode_sums(sums);
  std::erase_if(index.sums_,
                [&](const SumEntry& entry) { return entry.position >= segment_bytes; });
  return index;
}

}  // namespace millrace::storage
