#include "broker/partition/index_cache.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "broker/limits.h"

namespace millrace::broker {
namespace {

constexpr std::uint64_t kReturnedBytesMin = 1 << 20;

struct CachedIndex {
  storage::Log* log;
  storage::LoadedIndex index;
};

}  // namespace

void IndexCache::on_second(const Partitions& partitions) {
  for (const auto& [id, partition] : partitions) {
    if (storage::Log* const log = partition->replica().log.get()) log->age_indexes();
  }
  enforce_limits(partitions);
}

void IndexCache::on_loaded(std::uint64_t bytes, const Partitions& partitions) {
  bytes_ += bytes;
  if (bytes_ > budget_) enforce_limits(partitions);
}

void IndexCache::enforce_limits(const Partitions& partitions) {
  std::vector<CachedIndex> cached;
  bytes_ = 0;
  for (const auto& [id, partition] : partitions) {
    storage::Log* const log = partition->replica().log.get();
    if (log == nullptr) continue;
    for (const storage::LoadedIndex& index : log->segments().loaded_indexes()) {
      cached.push_back({log, index});
      bytes_ += index.bytes;
    }
  }
  // Room for further indexes, so that not every load walks all partitions.
  const std::uint64_t bytes_max = bytes_ > budget_ ? budget_ - budget_ / 4 : budget_;
  std::ranges::sort(cached, std::greater<>(),
                    [](const CachedIndex& each) { return each.index.idle_seconds; });
  for (const auto& [log, index] : cached) {
    if (bytes_ <= bytes_max && index.idle_seconds < kIndexIdleTime.count()) return;
    log->release_index(index.segment_base);
    bytes_ -= index.bytes;
    released_bytes_ += index.bytes;
  }
}

bool IndexCache::take_memory_to_return(MonotonicTime now) {
  if (released_bytes_ < kReturnedBytesMin || now < next_return_) return false;
  released_bytes_ = 0;
  next_return_ = now + kMemoryReturnInterval;
  return true;
}

}  // namespace millrace::broker
