#pragma once

#include <map>
#include <memory>
#include <optional>

#include "base/settings/settings.h"
#include "broker/partition/messages.h"
#include "broker/partition/partition.h"
#include "broker/shard_output.h"

namespace millrace::broker {

struct CompactionLimits {
  bool is_enabled = true;               // log.cleaner.enable
  Duration interval{};                  // log.cleaner.backoff.ms
  std::size_t key_map_bytes = 1 << 20;  // log.cleaner.dedupe.buffer.size
  double bytes_per_second = 1e8;        // log.cleaner.io.max.bytes.per.second

  static CompactionLimits from(const Settings& settings);
};

/// Compacts the partitions of one shard, one after the other: first the one that has most to gain.
/// Owned by the PartitionHost.
///
///   idle -> saving -> rewriting <-> replacing -> idle
///
/// Saving makes the files of full segments complete, which waits for a checkpoint otherwise. Then
/// the pass is on its way, or a segment of it is.
class ShardCompaction {
 public:
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  explicit ShardCompaction(const CompactionLimits& limits) : limits_(limits) {}

  /// From the next pass on.
  void set_limits(const CompactionLimits& limits) { limits_ = limits; }

  /// Looks for work. What a partition wants done is settled by the caller.
  void on_tick(const Partitions& partitions, Now now, ShardOutput& outbox);
  /// `partition` is null when it has left the node since.
  void on_done(CompactionDone done, Partition* partition, Now now, ShardOutput& outbox);
  /// Something happened to the partition.
  void after(const Partition& partition, ShardOutput& outbox);
  void forget(const TopicPartitionId& id);

  /// Since the start.
  [[nodiscard]] const storage::Compaction::Work& work() const { return work_; }

 private:
  static bool save_segments(const Partitions& partitions, Now now);

  CompactionLimits limits_;
  MonotonicTime next_;
  bool has_saved_ = false;  // since it found nothing to do
  std::optional<TopicPartitionId> busy_with_;
  std::optional<CompactionJob> waiting_;  // until its last segment is in its place
  bool is_dropped_ = false;               // the partition has gone while its pass was out
  storage::Compaction::Work work_;
};

}  // namespace millrace::broker
