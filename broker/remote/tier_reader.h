#pragma once

#include "broker/remote/tier_cache.h"
#include "controller/metadata/subjects/tiers.h"

namespace millrace::broker {

/// Requires: the tier is not empty.
storage::TierEntry manifest_entry(const controller::TierState& state);
/// The inverse.
controller::TierState with_manifest(controller::TierState state, const storage::TierEntry& entry,
                                    const storage::TierIndex& manifest);

/// Finds records in the tiers of a shard's partitions. Every function returns at once, with a
/// result from the cache or with one of TierCache's errors. Owned by the TierHost.
class TierReader {
 public:
  struct Records {
    storage::ReadResult read;
    std::vector<storage::AbortedTransaction> aborted;
  };
  struct FoundBlock {
    TierCache::BlockPtr block;  // null if none was found
    storage::TierEntry entry;   // of the block, or else of the index that was searched
  };

  explicit TierReader(TierCache& cache) : cache_(cache) {}

  /// Reads by the plan's partition, offsets and sizes, from one block. At the end of that block, it
  /// reads ahead up to `local_start`.
  Result<Records> read(const controller::TierState& state, const storage::ReadPlan& plan,
                       Offset local_start);
  /// Returns the first block from `from` on that has such a timestamp or a larger one.
  Result<FoundBlock> find_by_time(const TopicPartitionId& id, const controller::TierState& state,
                                  Offset from, TimestampMs timestamp);
  /// Returns the manifest's entries from the start offset on, with those of the first page in its
  /// place. Requires: the tier is not empty.
  Result<std::vector<storage::TierEntry>> live_entries(const TopicPartitionId& id,
                                                       const controller::TierState& state);

  /// The partition has left this shard, or has no tier any more.
  void forget(const TopicPartitionId& id) { manifests_.erase(id); }

 private:
  struct ReadAhead {
    Offset from;
    Offset limit;
    std::size_t depth = 0;   // the blocks in one GET
    std::size_t window = 0;  // the blocks in all
  };
  struct Pace {
    MonotonicTime read_at;
    Duration block_time;  // smoothed
  };

  Result<storage::TierEntry> manifest_for(const TopicPartitionId& id,
                                          const controller::TierState& state, Offset offset);
  Result<storage::TierEntry> footer_entry_for(const TopicPartitionId& id,
                                              const controller::TierState& state, Offset offset);
  /// Notes that a reader has finished the block. Returns the time that it takes for one.
  Duration update_pace(const TopicPartitionId& id, const storage::TierEntry& block);
  void read_ahead(const TopicPartitionId& id, const controller::TierState& state, ReadAhead range);

  TierCache& cache_;
  /// Readers keep using a cached manifest. A busy partition may get new ones faster than they can
  /// be loaded.
  std::map<TopicPartitionId, storage::TierEntry> manifests_;
  /// The readers, by the offset of their next block.
  std::map<std::pair<TopicPartitionId, Offset>, Pace> paces_;
};

}  // namespace millrace::broker
