#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "base/clock.h"
#include "broker/conditions/batch_conditions.h"
#include "storage/compaction/key_map.h"

namespace millrace::broker {

class RecentKeys;

/// Limits the memory of all RecentKeys of a shard. Owned by the PartitionContext, which outlives
/// them.
class KeyIndexMemory {
 public:
  void set_bytes_max(std::uint64_t bytes) { bytes_max_ = bytes; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

  /// While the limit is exceeded, makes the largest index drop its oldest keys. A partition with
  /// many keys therefore does not displace the smaller ones.
  void enforce_limit(MonotonicTime now);

 private:
  friend class RecentKeys;

  std::uint64_t bytes_max_ = UINT64_MAX;
  std::uint64_t bytes_ = 0;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, RecentKeys*> indexes_;
};

struct KeyAtOffset {
  storage::KeyHash key;
  Offset offset;
};

/// The last offset of every key that has a record in [floor(), end()) of one log. The keys are in
/// a few maps for adjacent ranges of offsets, so that nothing is ever rehashed and the oldest keys
/// can be dropped at once. Owned by the LeaderConditions.
class RecentKeys {
 public:
  /// The index is empty, and both its ends are `end`. For `salt`, see storage::KeyMapLayout.
  RecentKeys(KeyIndexMemory& memory, Offset end, std::uint64_t salt);
  ~RecentKeys();
  RecentKeys(const RecentKeys&) = delete;
  RecentKeys& operator=(const RecentKeys&) = delete;

  [[nodiscard]] Offset floor() const { return floor_; }
  [[nodiscard]] Offset end() const { return end_; }
  /// When the index last had to drop keys.
  [[nodiscard]] std::optional<MonotonicTime> trimmed_at() const { return trimmed_at_; }

  /// Returns the key's last offset if that is above `after` and in the index.
  [[nodiscard]] std::optional<Offset> last_above(storage::KeyHash key, Offset after) const;
  /// Speeds up a call of last_above() or append() that follows soon.
  void prefetch(storage::KeyHash key) const {
    if (!ranges_.empty()) ranges_.back().keys.prefetch(key);
  }

  /// Adds the keys of the batch that takes the offsets [end(), `new_end`).
  void append(std::span<const BatchConditions::Key> keys, Offset new_end);
  /// Adds all keys of the offsets [`new_floor`, floor()), which are sorted by offset.
  void prepend(std::span<const KeyAtOffset> keys, Offset new_floor);

 private:
  friend class KeyIndexMemory;

  struct Range {
    Offset start;  // not used in the first range, which starts at `floor_`
    storage::KeyMap keys;
  };

  Range make_range(Offset offset);
  void drop_oldest_range(MonotonicTime now);

  KeyIndexMemory& memory_;
  const std::uint64_t id_;
  const std::uint64_t salt_;
  Offset floor_;
  Offset end_;
  std::vector<Range> ranges_;  // oldest first
  std::uint64_t bytes_ = 0;
  std::optional<MonotonicTime> trimmed_at_;
};

/// The highest share of slots that the maps of conditions use. It is lower than in compaction,
/// because most look-ups do not find their key, and those probe most slots.
inline constexpr double kConditionMapLoadMax = 0.625;

}  // namespace millrace::broker
