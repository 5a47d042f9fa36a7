#include "broker/partition/index_cache.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "broker/limits.h"

namespace millrace::broker {
namespace {

constexpr std::uint64_t kReturnedBytesMin = 1 << 20;

/// A smaller index is hardly more than its tail, and not worth the syncs.
constexpr std::uint64_t kShrunkIndexBytesMin = 4 << 10;
/// Each time costs a checkpoint.
constexpr std::chrono::milliseconds kIndexSaveInterval{500};

}  // namespace

void IndexCache::on_second(Partition& partition) {
  storage::Log* const log = partition.replica().log.get();
  if (log == nullptr) return;
  log->age_indexes();
  for (auto loaded = log->segments().loaded_indexes();
       !loaded.empty() && loaded.front().idle_seconds >= kIndexIdleTime.count();
       loaded = log->segments().loaded_indexes())
    log->release_index(loaded.front().segment_base);
  count(partition);
}

void IndexCache::count(Partition& partition) {
  const storage::SegmentList& segments = partition.replica().log->segments();
  std::uint64_t bytes = segments.unsaved_index_bytes();
  for (const storage::LoadedIndex& index : segments.loaded_indexes()) bytes += index.bytes;
  const std::uint64_t before = std::exchange(partition.account().index_bytes, bytes);
  bytes_ += bytes - before;
  released_bytes_ += before - std::min(before, bytes);
}

void IndexCache::enforce_budget(const Partitions& partitions, MonotonicTime now) {
  if (bytes_ <= budget_) return;
  const bool may_save = now >= next_save_;
  // The tails alone may exceed the budget, and not every load should visit all partitions then.
  if (!may_save && bytes_ <= bytes_after_enforcing_ + budget_ / 8) return;
  if (may_save) next_save_ = now + kIndexSaveInterval;
  shrink_active(partitions, may_save);
  release_loaded(partitions);
  bytes_after_enforcing_ = bytes_;
}

void IndexCache::shrink_active(const Partitions& partitions, bool may_save) {
  std::vector<std::pair<std::uint64_t, Partition*>> large;
  std::uint64_t total = 0;
  for (const auto& [id, partition] : partitions) {
    if (partition->account().index_bytes < kShrunkIndexBytesMin) continue;
    total += large
                 .emplace_back(partition->replica().log->segments().unsaved_index_bytes(),
                               partition.get())
                 .first;
  }
  std::ranges::sort(large, std::greater<>(), [](const auto& each) { return each.first; });
  for (const auto& [bytes, partition] : large) {
    if (total <= budget_ / 2 || bytes < kShrunkIndexBytesMin) return;
    storage::Log& log = *partition->replica().log;
    log.shrink_index();
    // Most of it may have been loaded from the files by a read.
    if (may_save && log.segments().unsaved_index_bytes() > bytes / 2) log.save_and_shrink_index();
    partition->replica().flush_writes();
    count(*partition);
    total -= bytes;
  }
}

void IndexCache::release_loaded(const Partitions& partitions) {
  std::vector<std::pair<storage::LoadedIndex, Partition*>> loaded;
  for (const auto& [id, partition] : partitions) {
    if (partition->account().index_bytes == 0) continue;
    for (const storage::LoadedIndex& index : partition->replica().log->segments().loaded_indexes())
      loaded.emplace_back(index, partition.get());
  }
  std::ranges::sort(loaded, std::greater<>(),
                    [](const auto& each) { return each.first.idle_seconds; });
  std::uint64_t loaded_bytes = 0;
  for (const auto& [index, partition] : loaded) loaded_bytes += index.bytes;
  for (const auto& [index, partition] : loaded) {
    // Leaves room for further indexes, so that not every load visits all partitions.
    if (bytes_ <= budget_ - budget_ / 4 || loaded_bytes <= budget_ / 4) return;
    loaded_bytes -= index.bytes;
    partition->replica().log->release_index(index.segment_base);
    count(*partition);
  }
}

bool IndexCache::take_memory_to_return(MonotonicTime now) {
  if (released_bytes_ < kReturnedBytesMin || now < next_return_) return false;
  released_bytes_ = 0;
  next_return_ = now + kMemoryReturnInterval;
  return true;
}

}  // namespace millrace::broker
