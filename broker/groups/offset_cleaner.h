#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/coordination/coordinator_log.h"
#include "broker/groups/group_coordinator.h"
#include "broker/groups/lag_tracker.h"
#include "broker/groups/offset_expiry.h"

namespace millrace::broker {

/// Deletes what one coordinator's groups no longer need: offsets of deleted topics, expired
/// offsets, and groups without members and offsets. An offset expires when it is older than the
/// retention time (OffsetExpiry) and the partition has no record that the group could read from
/// that offset. The cleaner queries the partition to check the second condition. Owned by the
/// ActiveGroupCoordinator.
class OffsetCleaner {
 public:
  /// All references outlive the cleaner. It calls `flush` whenever it has added records to the
  /// coordinator's GroupActions.
  OffsetCleaner(ShardContext& shard, CoordinatorLog& log, GroupCoordinator& coordinator,
                const LagTracker& lags, std::function<void()> flush)
      : shard_(shard),
        log_(log),
        coordinator_(coordinator),
        actions_(coordinator.context().actions),
        groups_(coordinator.context().groups),
        offsets_(coordinator.offsets()),
        lags_(lags),
        flush_(std::move(flush)) {}

  /// Deletes the offsets of topics that were deleted before this coordinator was loaded.
  void on_loaded();
  void on_topics_deleted(const std::map<std::string, TopicId>& deleted);
  /// Looks for expired offsets once in offsets.retention.check.interval.ms.
  void on_tick();

 private:
  using TopicExists = std::function<bool(const std::string& name, const TopicId& id)>;

  [[nodiscard]] TopicExists exists_in_metadata() const;
  /// Deletes the offsets of topics that no longer exist, except offsets that were committed less
  /// than `age_min` ago.
  void delete_offsets_of_missing_topics(const TopicExists& exists, Duration age_min);
  void delete_idle_groups();
  /// Returns offsets whose retention time has passed. Stops at about kOldOffsetsMax offsets; the
  /// next call continues with the next group.
  [[nodiscard]] std::vector<OldOffset> find_old_offsets();
  void check_partition(const NamedPartition& partition, std::vector<OldOffset> old);
  void on_log_end(const TopicPartitionId& id, const std::vector<OldOffset>& old,
                  const OffsetLookupResponse& end);
  void on_log_start(std::vector<OldOffset> old, const PartitionFetchResult& fetched);
  /// Deletes the offsets in `old` that are still expired: a member may have joined, or a client may
  /// have committed, since they were found.
  void expire(const std::vector<OldOffset>& old);

  ShardContext& shard_;
  CoordinatorLog& log_;
  GroupCoordinator& coordinator_;
  GroupActions& actions_;
  GroupTable& groups_;
  OffsetManager& offsets_;
  const LagTracker& lags_;
  const std::function<void()> flush_;
  MonotonicTime next_check_;
  std::string next_old_group_;  // where find_old_offsets() continues
};

}  // namespace millrace::broker
