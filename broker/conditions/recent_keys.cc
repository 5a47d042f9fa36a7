#include "broker/conditions/recent_keys.h"

#include <algorithm>

#include "base/check.h"
#include "broker/limits.h"
#include "broker/planted.h"

namespace millrace::broker {

void KeyIndexMemory::enforce_limit(MonotonicTime now) {
  while (bytes_ > bytes_max_) {
    const auto largest = std::ranges::max_element(
        indexes_, {}, [](const auto& each) { return each.second->bytes_; });
    largest->second->drop_oldest_range(now);
  }
}

RecentKeys::RecentKeys(KeyIndexMemory& memory, Offset end, std::uint64_t salt)
    : memory_(memory), id_(memory.next_id_++), salt_(salt), floor_(end), end_(end) {
  memory_.indexes_.emplace(id_, this);
}

RecentKeys::~RecentKeys() {
  memory_.bytes_ -= bytes_;
  memory_.indexes_.erase(id_);
}

std::optional<Offset> RecentKeys::last_above(storage::KeyHash key, Offset after) const {
  if (after + 1 >= end_) return std::nullopt;
  for (auto range = ranges_.rbegin(); range != ranges_.rend(); ++range) {
    const Offset last = range->keys.last(key);
    if (last != kNoOffset) return last > after ? std::optional(last) : std::nullopt;
    if (range->start <= after + 1) break;
  }
  return std::nullopt;
}

void RecentKeys::append(std::span<const BatchConditions::Key> keys, Offset new_end) {
  for (const BatchConditions::Key& key : keys) {
    const Offset offset = end_ + key.index;
    if (!ranges_.empty() && ranges_.back().keys.put(key.hash, offset)) continue;
    ranges_.push_back(make_range(offset));
    CHECK(ranges_.back().keys.put(key.hash, offset));
  }
  end_ = new_end;
}

void RecentKeys::prepend(std::span<const KeyAtOffset> keys, Offset new_floor) {
  for (auto each = keys.rbegin(); each != keys.rend(); ++each) {
    if (!ranges_.empty() && ranges_.front().keys.put(each->key, each->offset)) continue;
    if (!ranges_.empty()) ranges_.front().start = each->offset + 1;
    ranges_.insert(ranges_.begin(), make_range(each->offset));
    CHECK(ranges_.front().keys.put(each->key, each->offset));
  }
  floor_ = new_floor;
}

/// Each map is twice as large as all others together, until that would be too much to drop at once.
RecentKeys::Range RecentKeys::make_range(Offset offset) {
  // The map's base lies this far below `offset`, because a range can grow in both directions.
  constexpr std::int64_t kHalfOfOffsetsInMap = std::int64_t{1} << 31;
  constexpr std::uint64_t kMapsInMemoryMin = 8;
  const std::uint64_t wanted =
      std::min({2 * bytes_, memory_.bytes_max_ / kMapsInMemoryMin, kConditionMapBytesMax});
  storage::KeyMap keys(offset - kHalfOfOffsetsInMap, UINT32_MAX,
                       std::max<std::size_t>(wanted, storage::KeyMap::kBytesMin),
                       {kConditionMapLoadMax, salt_});
  bytes_ += keys.bytes();
  memory_.bytes_ += keys.bytes();
  return {offset, std::move(keys)};
}

void RecentKeys::drop_oldest_range(MonotonicTime now) {
  bytes_ -= ranges_.front().keys.bytes();
  memory_.bytes_ -= ranges_.front().keys.bytes();
  ranges_.erase(ranges_.begin());
  if (!planted(Bug::kDroppedKeysCovered)) floor_ = ranges_.empty() ? end_ : ranges_.front().start;
  trimmed_at_ = now;
}

}  // namespace millrace::broker
