#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "storage/write_op.h"

namespace millrace::storage {

/// The settings of tiered storage.
struct TierConfig {
  bool is_enabled = false;        // remote.storage.enable
  bool is_copy_disabled = false;  // remote.log.copy.disable
  /// Negative: uploaded records also stay on disk.
  std::int64_t local_retention_ms = -1;
  std::int64_t local_retention_bytes = -1;
  /// Compaction and conditions read only local records, so a leader that lacks uploaded ones
  /// downloads them.
  bool needs_local_records = false;
  bool is_restoring = false;  // clients cannot use the partition yet

  [[nodiscard]] bool uploads() const { return is_enabled && !is_copy_disabled; }
  [[nodiscard]] bool has_local_retention() const {
    return local_retention_ms >= 0 || local_retention_bytes >= 0;
  }
};

/// How one partition's log behaves: the topic's configuration, resolved. Comments name the key, its
/// unit and its range; -1 means no bound where the key allows it.
struct LogConfig {
  /// segment.bytes, 14 to 2^31-1: a segment rolls before it grows beyond.
  std::uint32_t segment_bytes = 1U << 30;
  /// segment.ms, 1 and more: ... or when its first record is older than the next one by more than
  /// that, or was appended longer ago.
  std::int64_t segment_ms = 7 * 86'400'000LL;
  /// segment.jitter.ms, drawn for this log by its owner, 0 to segment_ms: taken off segment_ms, so
  /// that the logs of a topic do not all roll at once.
  std::int64_t segment_jitter_ms = 0;
  /// index.interval.bytes, 0 and more: bytes between two index entries.
  std::uint32_t index_interval_bytes = 4096;
  /// segment.index.bytes, 4 and more: an index file that would grow beyond rolls the segment.
  std::uint32_t index_bytes_max = 10 << 20;
  /// retention.ms, -1 and more: a segment goes when its newest record is older.
  std::int64_t retention_ms = 7 * 86'400'000LL;
  /// retention.bytes, -1 and more: oldest segments go as long as the rest is at least so large.
  std::int64_t retention_bytes = -1;
  /// millrace.retention.groups: retention leaves what one of these groups has yet to read, ...
  std::vector<std::string> retention_groups{};
  /// ... unless it is older than millrace.retention.groups.max.ms, -1 and more, ...
  std::int64_t retention_groups_max_ms = -1;
  /// ... or what is newer is as large as millrace.retention.groups.max.bytes, -1 and more.
  std::int64_t retention_groups_max_bytes = -1;
  /// Whether cleanup.policy contains delete; without it retention does nothing.
  bool delete_by_retention = true;
  /// Whether cleanup.policy contains compact.
  bool compacts = false;
  /// min.compaction.lag.ms, 0 and more: younger segments are not compacted.
  std::int64_t min_compaction_lag_ms = 0;
  /// max.compaction.lag.ms, 1 and more: when a record waits so long, compaction is due.
  std::int64_t max_compaction_lag_ms = INT64_MAX;
  /// min.cleanable.dirty.ratio, 0 to 1: ... or when so much of the log was never compacted.
  double min_dirty_ratio = 0.5;
  /// delete.retention.ms, 0 and more: how long a deletion stays once it is its key's only record.
  std::int64_t delete_retention_ms = 86'400'000;
  /// millrace.durability
  Durability durability = Durability::kFsync;
  /// preallocate: disk space reserved when a segment is created; 0 for none.
  std::uint64_t preallocate_bytes = 0;
  /// Producer ids that one partition remembers, 1 and more; see ProducerState.
  std::uint32_t producers_max = 10'000;
  /// producer.id.expiration.ms, 1 and more.
  std::int64_t producer_expiry_ms = 86'400'000;
  /// Whether producer snapshots hold the RecentMarkers: from millrace.version 4 on.
  bool snapshots_markers = false;
  /// Whether they hold all remembered batches of each producer: from millrace.version 5 on.
  bool snapshots_batches = false;
  /// See ReadPlan::loaded_index_bytes_max.
  std::uint64_t loaded_index_bytes_max = UINT64_MAX;
  /// The batches below this offset, up to this leader epoch, are copies that a mirror has appended.
  /// The offset is kStillMirrored until the topic is promoted, and 0 for other topics.
  Offset copied_end{0};
  LeaderEpoch copied_epoch = kNoLeaderEpoch;
  TierConfig tier{};

  static constexpr Offset kStillMirrored{INT64_MAX};
  /// Whether only a mirror may change the log.
  [[nodiscard]] bool is_mirrored() const { return copied_end == kStillMirrored; }
};

/// Batches of one segment; more of them roll it. Bounds the sums in memory to 8 MiB a segment.
inline constexpr std::size_t kSumEntriesMax = 1 << 20;

/// A log checkpoints itself when this much, and a sixteenth of the active segment, came since the
/// last time: what recovery has to read of it stays bounded, and so does the writing of index
/// files.
inline constexpr std::uint64_t kCheckpointBytes = 64 << 20;

}  // namespace millrace::storage
