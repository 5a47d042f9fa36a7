#pragma once

#include "broker/remote/tier_io.h"
#include "storage/tier/tier_block.h"

namespace millrace::broker {

/// The most GETs that one shard has in flight.
inline constexpr std::size_t kRemoteLoadsMax = 32;

/// The indexes and blocks that a shard has read from the bucket, within the node's TierMemory. A
/// load outlives the request that has started it, and is shared. Owned by the TierHost.
///
/// Errors of index() and block(): remote_read_pending(), after which TierIo wakes the partition;
/// kStorageError for a load that has just failed.
class TierCache {
 public:
  using IndexPtr = std::shared_ptr<const storage::TierIndex>;
  using BlockPtr = std::shared_ptr<const storage::TierBlock>;

  TierCache(TierIo& io, std::optional<TierMemory> memory) : io_(io), memory_(std::move(memory)) {}

  Result<IndexPtr> index(const TopicPartitionId& id, const storage::TierEntry& entry);
  Result<BlockPtr> block(const TopicPartitionId& id, const storage::TierEntry& entry);
  /// Keeps an index that this shard has written.
  void insert(const storage::TierEntry& entry, storage::TierIndex index);

  /// Whether the part is cached or being loaded.
  [[nodiscard]] bool contains(const storage::TierEntry& entry) const {
    return slots_.contains(key_of(entry));
  }
  /// Loads adjoining blocks with one GET, unless memory is scarce. Requires: contains() none of
  /// them. `depth` is returned by mark_read().
  bool try_read_ahead(std::span<const storage::TierEntry> blocks, std::size_t depth);
  /// Makes a cached part the first to be evicted. Returns the depth of its read-ahead, or else 1.
  std::size_t mark_read(const storage::TierEntry& entry);

  void on_tick();
  [[nodiscard]] MonotonicTime now() const { return io_.now(); }

 private:
  using Key = std::pair<std::string, std::uint64_t>;
  struct Slot {
    std::variant<std::monostate, IndexPtr, BlockPtr, Error>
        content;  // the first while it is loaded
    MemoryCharge charge;
    std::set<TopicPartitionId> waiting;
    MonotonicTime used_at;
    std::size_t depth = 1;
    bool is_read = false;
  };

  /// What is evicted in addition to the parts that nobody has used for long.
  struct Eviction {
    bool read_parts = false;
    bool idle_indexes = false;
    bool idle_blocks = false;
  };

  static Key key_of(const storage::TierEntry& entry) { return {entry.name, entry.position}; }
  template <class Pointer>
  Result<Pointer> get(const TopicPartitionId& id, const storage::TierEntry& entry);
  bool try_admit(storage::TierPart kind);
  bool has_room(const MemoryBudget& budget, std::uint64_t reserved_bytes);
  void load(std::vector<storage::TierEntry> entries, std::size_t depth);
  void on_response(const std::vector<storage::TierEntry>& entries,
                   const Result<storage::ObjectResponse>& response);
  void decode_blocks(const std::vector<storage::TierEntry>& entries, SharedBytes stored);
  template <class Value>
  void finish(const storage::TierEntry& entry, Result<Value> value);
  void evict(Eviction eviction);

  TierIo& io_;
  const std::optional<TierMemory> memory_;
  CallbackScope scope_;
  std::map<Key, Slot> slots_;
  std::set<TopicPartitionId> without_memory_;
  std::size_t loads_ = 0;
  bool has_read_slots_ = false;
};

}  // namespace millrace::broker
