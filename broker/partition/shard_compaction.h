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

/// Compacts the partitions of one shard, one at a time: overdue ones first, then by dirty ratio.
/// Owned by the PartitionHost.
///
///   idle -> saving -> rewriting <-> replacing -> idle
///
/// In the state "saving", the files of full segments are completed, which would otherwise wait for
/// a checkpoint. Then the pass alternates between the compaction thread, which rewrites a segment,
/// and the log directory's writer, which installs the rewritten segment.
class ShardCompaction {
 public:
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  explicit ShardCompaction(const CompactionLimits& limits) : limits_(limits) {}

  /// Sets the compaction limits. A pass that is already running keeps the old limits.
  void set_limits(const CompactionLimits& limits) { limits_ = limits; }

  /// Starts a compaction pass if one is due, by adding a CompactionJob to `output`.
  void on_tick(const Partitions& partitions, Now now, ShardOutput& output);
  /// Handles the end of a compaction step: has the rewritten segment installed, or ends the pass.
  /// `partition` is null if the partition was removed from this node during the step.
  void on_done(CompactionDone done, Partition* partition, Now now, ShardOutput& output);
  /// To be called after every event of a partition. Resumes the partition's compaction pass once
  /// the writer has installed the rewritten segment.
  void after(const Partition& partition, ShardOutput& output);
  void forget(const TopicPartitionId& id);

  /// Returns the compaction work done since the node started.
  [[nodiscard]] const storage::Compaction::Work& work() const { return work_; }

 private:
  static bool save_segments(const Partitions& partitions, Now now);

  CompactionLimits limits_;
  MonotonicTime next_;
  bool has_saved_ = false;  // since the last check that found nothing to compact
  std::optional<TopicPartitionId> busy_with_;
  std::optional<CompactionJob> waiting_;  // until its last rewritten segment is installed
  bool is_dropped_ = false;               // the partition was removed while its pass was running
  storage::Compaction::Work work_;
};

}  // namespace millrace::broker
