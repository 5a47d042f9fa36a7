#include "broker/remote/tier_cache.h"

#include "storage/tier/index_codec.h"

namespace millrace::broker {

namespace {

/// A fetch gets an error well before its client gives up the connection.
constexpr Duration kRemoteLoadTimeout = std::chrono::seconds(15);
constexpr Duration kFailedLoadTime = std::chrono::seconds(1);
/// How long a part stays cached after its last use, if its memory is needed, and otherwise.
constexpr Duration kCachedTimeMin = std::chrono::seconds(5);
constexpr Duration kCachedTimeMax = std::chrono::seconds(60);
constexpr std::uint64_t kCacheSlotBytes = 512;

}  // namespace

template <class Pointer>
Result<Pointer> TierCache::get(const TopicPartitionId& id, const storage::TierEntry& entry) {
  if (!memory_)
    return fail(ErrorCode::kStorageError,
                "this node has no bucket; set millrace.s3.url as on the other nodes");
  if (!contains(entry)) {
    if (!try_admit(entry.kind)) {
      without_memory_.insert(id);
      return remote_read_pending();
    }
    load({entry}, 1);
  }
  Slot& slot = slots_.at(key_of(entry));
  if (const auto* const value = std::get_if<Pointer>(&slot.content)) {
    // Readers keep an outdated manifest while it is cached, and its objects may be swept one day.
    if (entry.kind != storage::TierPart::kManifest) slot.used_at = io_.now();
    return *value;
  }
  if (const auto* const error = std::get_if<Error>(&slot.content))
    return fail(ErrorCode::kStorageError, error->message);
  slot.waiting.insert(id);
  return remote_read_pending();
}

template <class Value>
void TierCache::finish(const storage::TierEntry& entry, Result<Value> value) {
  Slot& slot = slots_.at(key_of(entry));
  std::uint64_t bytes = kCacheSlotBytes;
  if (value) {
    bytes += value->memory_bytes();
    slot.content = std::make_shared<const Value>(std::move(*value));
  } else {
    io_.report("records cannot be read from the bucket", value.error());
    slot.content = std::move(value).error();
  }
  slot.charge.resize(bytes);
  slot.used_at = io_.now();
  for (const TopicPartitionId& id : std::exchange(slot.waiting, {})) io_.wake(id);
}

Result<TierCache::IndexPtr> TierCache::index(const TopicPartitionId& id,
                                             const storage::TierEntry& entry) {
  return get<IndexPtr>(id, entry);
}

Result<TierCache::BlockPtr> TierCache::block(const TopicPartitionId& id,
                                             const storage::TierEntry& entry) {
  return get<BlockPtr>(id, entry);
}

void TierCache::insert(const storage::TierEntry& entry, storage::TierIndex index) {
  if (contains(entry) || !has_room(*memory_->indexes, memory_->indexes->limit() / 2)) return;
  slots_[key_of(entry)].charge = {memory_->indexes, 0};
  finish<storage::TierIndex>(entry, std::move(index));
}

bool TierCache::has_room(const MemoryBudget& budget, std::uint64_t reserved_bytes) {
  if (budget.available() <= reserved_bytes && has_read_slots_) evict({.read_parts = true});
  return budget.available() > reserved_bytes;
}

/// Manifests must not take the memory that their readers need for pages and footers.
bool TierCache::try_admit(storage::TierPart kind) {
  if (loads_ >= kRemoteLoadsMax) return false;
  if (kind == storage::TierPart::kBlock)
    return memory_->fetch_rate->allows(io_.now()) && has_room(*memory_->blocks, 0);
  if (kind == storage::TierPart::kManifest)
    return has_room(*memory_->indexes, memory_->indexes->limit() / 2);
  return has_room(*memory_->indexes, 0) || loads_ == 0;
}

bool TierCache::try_read_ahead(std::span<const storage::TierEntry> blocks, std::size_t depth) {
  if (loads_ >= kRemoteLoadsMax / 2 || !without_memory_.empty() ||
      !memory_->fetch_rate->allows(io_.now()) ||
      !has_room(*memory_->blocks, memory_->blocks->limit() / 4))
    return false;
  load({blocks.begin(), blocks.end()}, depth);
  return true;
}

std::size_t TierCache::mark_read(const storage::TierEntry& entry) {
  const auto slot = slots_.find(key_of(entry));
  if (slot == slots_.end()) return 1;
  has_read_slots_ = slot->second.is_read = true;
  return slot->second.depth;
}

void TierCache::load(std::vector<storage::TierEntry> entries, std::size_t depth) {
  storage::ObjectRequest request{.name = entries.front().name,
                                 .position = entries.front().position,
                                 .timeout = kRemoteLoadTimeout};
  for (const storage::TierEntry& entry : entries) {
    const bool is_block = entry.kind == storage::TierPart::kBlock;
    Slot& slot = slots_[key_of(entry)];
    slot.charge = {is_block ? memory_->blocks : memory_->indexes,
                   kCacheSlotBytes +
                       (is_block ? std::max<std::uint64_t>(entry.stored_bytes, entry.record_bytes)
                                 : 2ULL * entry.stored_bytes)};
    slot.depth = depth;
    request.bytes += entry.stored_bytes;
  }
  memory_->fetch_rate->charge(request.bytes, io_.now());
  ++loads_;
  io_.send(scope_, std::move(request),
           [this, entries = std::move(entries)](const Result<storage::ObjectResponse>& response) {
             on_response(entries, response);
           });
}

void TierCache::on_response(const std::vector<storage::TierEntry>& entries,
                            const Result<storage::ObjectResponse>& response) {
  --loads_;
  if (!response) {
    for (const storage::TierEntry& entry : entries)
      finish<storage::TierIndex>(entry, fail(response.error()));
  } else if (entries.front().kind == storage::TierPart::kBlock) {
    decode_blocks(entries, response->body);
  } else {
    auto decoded = storage::decode_index(response->body, entries.front());
    if (!decoded) io_.count_corrupt_response();
    finish(entries.front(), std::move(decoded));
  }
}

void TierCache::decode_blocks(const std::vector<storage::TierEntry>& entries, SharedBytes stored) {
  using Blocks = std::vector<Result<storage::TierBlock>>;
  for (const storage::TierEntry& entry : entries)
    slots_.at(key_of(entry))
        .charge.resize(kCacheSlotBytes + entry.stored_bytes + entry.record_bytes);
  auto work = [entries, stored = std::move(stored)](storage::FileSystem& /*files*/) {
    Blocks blocks;
    for (const storage::TierEntry& entry : entries)
      blocks.push_back(storage::decode_block(
          stored.slice(entry.position - entries.front().position, entry.stored_bytes), entry));
    return blocks;
  };
  io_.compute(scope_, /*is_background=*/false, std::move(work), [this, entries](Blocks blocks) {
    for (std::size_t i = 0; i < entries.size(); ++i) {
      if (!blocks[i]) io_.count_corrupt_response();
      finish(entries[i], std::move(blocks[i]));
    }
  });
}

void TierCache::evict(Eviction eviction) {
  if (eviction.read_parts) has_read_slots_ = false;
  std::erase_if(slots_, [&](const auto& each) {
    const Slot& slot = each.second;
    const Duration age = io_.now() - slot.used_at;
    if (std::holds_alternative<std::monostate>(slot.content)) return false;
    if (std::holds_alternative<Error>(slot.content)) return age >= kFailedLoadTime;
    const bool is_needed = std::holds_alternative<BlockPtr>(slot.content) ? eviction.idle_blocks
                                                                          : eviction.idle_indexes;
    return age >= (is_needed ? kCachedTimeMin : kCachedTimeMax) ||
           (eviction.read_parts && slot.is_read);
  });
}

/// Other shards may need the memory too. Read-ahead stops at three quarters of the budget, so its
/// blocks are evicted only for readers that wait.
void TierCache::on_tick() {
  if (!memory_) return;
  const MemoryBudget& blocks = *memory_->blocks;
  const bool lacks_indexes = memory_->indexes->available() <= memory_->indexes->limit() / 2;
  evict({.read_parts = lacks_indexes || blocks.available() <= blocks.limit() / 4,
         .idle_indexes = lacks_indexes,
         .idle_blocks = blocks.available() == 0});
  if (without_memory_.empty() || loads_ >= kRemoteLoadsMax) return;
  for (const TopicPartitionId& id : std::exchange(without_memory_, {})) io_.wake(id);
}

}  // namespace millrace::broker
