#include "storage/tier/tier_index.h"

#include <algorithm>

namespace millrace::storage {

std::span<const TierEntry> TierIndex::entries_from(Offset offset) const {
  return {std::ranges::upper_bound(entries, offset, {}, &TierEntry::end), entries.end()};
}

std::uint64_t TierIndex::memory_bytes() const {
  std::uint64_t bytes = sizeof(TierIndex) + end_state.producer_snapshot.size() +
                        end_state.epochs.entries().size() * sizeof(EpochEntry);
  for (const TierEntry& entry : entries) bytes += sizeof(TierEntry) + entry.name.size();
  return bytes;
}

TierEntry summarize(TierPart kind, std::span<const TierEntry> entries) {
  TierEntry all{.kind = kind, .begin = entries.front().begin, .end = entries.back().end};
  for (const TierEntry& entry : entries) {
    all.record_bytes += entry.record_bytes;
    all.max_timestamp = std::max(all.max_timestamp, entry.max_timestamp);
    all.youngest_time = std::max(all.youngest_time, entry.youngest_time);
  }
  return all;
}

}  // namespace millrace::storage
