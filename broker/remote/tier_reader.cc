#include "broker/remote/tier_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "storage/log/log_producers.h"

namespace millrace::broker {

namespace {

/// The blocks in one GET double up to this number, and so many GETs run ahead of a reader.
constexpr std::size_t kReadAheadDepthMax = 8;
constexpr std::size_t kReadAheadRequests = 7;
constexpr std::size_t kUsualBlockBytes = 1 << 20;
/// The blocks that are read ahead last the reader for about this time, well within that of the
/// cache.
constexpr Duration kReadAheadTime = std::chrono::seconds(4);
constexpr std::size_t kPacesMax = 16'384;

}  // namespace

storage::TierEntry manifest_entry(const controller::TierState& state) {
  return {storage::TierPart::kManifest, state.manifest, state.manifest_position,
          state.manifest_bytes,         state.start,    state.end};
}

controller::TierState with_manifest(controller::TierState state, const storage::TierEntry& entry,
                                    const storage::TierIndex& manifest) {
  state.start = std::max(state.start, manifest.entries.front().begin);
  state.end = entry.end;
  state.last_epoch = manifest.end_state.epochs.latest();
  state.manifest = entry.name;
  state.manifest_bytes = entry.stored_bytes;
  state.manifest_position = static_cast<std::uint32_t>(entry.position);
  state.youngest_time = storage::summarize(entry.kind, manifest.entries).youngest_time;
  return state;
}

Result<storage::TierEntry> TierReader::manifest_for(const TopicPartitionId& id,
                                                    const controller::TierState& state,
                                                    Offset offset) {
  if (offset < state.start || offset >= state.end)
    return fail(
        ErrorCode::kStorageError,
        fmt::format("offset {} is not on this node's disk, and the uploads that it knows end at {}",
                    offset.value(), state.end.value()));
  storage::TierEntry& entry = manifests_[id];
  if (offset < entry.begin || offset >= entry.end || !cache_.contains(entry))
    entry = manifest_entry(state);
  return entry;
}

Result<storage::TierEntry> TierReader::footer_entry_for(const TopicPartitionId& id,
                                                        const controller::TierState& state,
                                                        Offset offset) {
  ASSIGN_OR_RETURN(storage::TierEntry entry, manifest_for(id, state, offset));
  while (entry.kind != storage::TierPart::kFooter) {
    ASSIGN_OR_RETURN(const TierCache::IndexPtr index, cache_.index(id, entry));
    entry = index->entries_from(offset).front();
  }
  return entry;
}

Result<TierReader::Records> TierReader::read(const controller::TierState& state,
                                             const storage::ReadPlan& plan, Offset local_start) {
  ASSIGN_OR_RETURN(const storage::TierEntry object, footer_entry_for(plan.id, state, plan.from));
  ASSIGN_OR_RETURN(const TierCache::IndexPtr footer, cache_.index(plan.id, object));
  const storage::TierEntry& entry = footer->entries_from(plan.from).front();
  ASSIGN_OR_RETURN(const TierCache::BlockPtr block, cache_.block(plan.id, entry));
  Records records{storage::read_block(*block, plan), {}};
  records.aborted = storage::aborted_in(block->aborted, records.read);
  if (records.read.next < entry.end) return records;
  const std::size_t depth = std::min(2 * cache_.mark_read(entry), kReadAheadDepthMax);
  const std::size_t window =
      std::min(depth * std::min(depth - 1, kReadAheadRequests),
               static_cast<std::size_t>(kReadAheadTime / update_pace(plan.id, entry)));
  read_ahead(plan.id, state, {entry.end, local_start, std::min(depth, window), window});
  return records;
}

Duration TierReader::update_pace(const TopicPartitionId& id, const storage::TierEntry& block) {
  Pace pace{cache_.now(), Duration(0)};
  if (const auto previous = paces_.extract({id, block.begin}))
    pace.block_time =
        (previous.mapped().block_time + (cache_.now() - previous.mapped().read_at)) / 2;
  if (paces_.size() >= kPacesMax) paces_.clear();
  paces_[{id, block.end}] = pace;
  return std::max<Duration>(pace.block_time, std::chrono::milliseconds(1));
}

void TierReader::read_ahead(const TopicPartitionId& id, const controller::TierState& state,
                            ReadAhead range) {
  auto& [from, limit, depth, window] = range;
  const auto is_cached = [this](const storage::TierEntry& each) { return cache_.contains(each); };
  for (std::size_t ahead = 0; ahead < window && from < limit;) {
    const auto entry = footer_entry_for(id, state, from);
    if (!entry) return;
    const auto footer = cache_.index(id, *entry);
    if (!footer) {
      // Quiet partitions have many small objects, whose footers are loaded side by side.
      ahead += 2 + entry->record_bytes / kUsualBlockBytes;
      from = entry->end;
      continue;
    }
    std::span blocks = (*footer)->entries_from(from);
    if (is_cached(blocks.front())) {
      blocks = {blocks.begin(), std::ranges::find_if_not(blocks, is_cached)};
    } else {
      // The last few blocks of an object are not worth a request of their own.
      if (blocks.size() > depth + depth / 2) blocks = blocks.first(depth);
      blocks = {blocks.begin(), std::ranges::find_if(blocks, is_cached)};
      if (!cache_.try_read_ahead(blocks, depth)) return;
    }
    ahead += blocks.size();
    from = blocks.back().end;
  }
}

Result<TierReader::FoundBlock> TierReader::find_by_time(const TopicPartitionId& id,
                                                        const controller::TierState& state,
                                                        Offset from, TimestampMs timestamp) {
  ASSIGN_OR_RETURN(storage::TierEntry entry, manifest_for(id, state, from));
  while (entry.kind != storage::TierPart::kBlock) {
    ASSIGN_OR_RETURN(const TierCache::IndexPtr index, cache_.index(id, entry));
    const std::span entries = index->entries_from(from);
    const auto found = std::ranges::find_if(
        entries, [&](const auto& each) { return each.max_timestamp >= timestamp; });
    if (found == entries.end()) return FoundBlock{nullptr, entry};
    entry = *found;
  }
  ASSIGN_OR_RETURN(TierCache::BlockPtr block, cache_.block(id, entry));
  return FoundBlock{std::move(block), entry};
}

Result<std::vector<storage::TierEntry>> TierReader::live_entries(
    const TopicPartitionId& id, const controller::TierState& state) {
  ASSIGN_OR_RETURN(const TierCache::IndexPtr manifest, cache_.index(id, manifest_entry(state)));
  std::span rest = manifest->entries_from(state.start);
  std::vector<storage::TierEntry> entries;
  if (rest.front().kind == storage::TierPart::kPage) {
    ASSIGN_OR_RETURN(const TierCache::IndexPtr page, cache_.index(id, rest.front()));
    std::ranges::copy(page->entries_from(state.start), std::back_inserter(entries));
    rest = rest.subspan(1);
  }
  entries.insert(entries.end(), rest.begin(), rest.end());
  return entries;
}

}  // namespace millrace::broker
