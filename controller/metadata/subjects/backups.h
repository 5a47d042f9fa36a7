#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "controller/metadata/shared_set.h"
#include "controller/metadata/subjects/kinds.h"

namespace millrace::controller {

/// Backups as the metadata holds them (docs/decisions/0041-backups.md). Every Offset here is one of
/// the metadata log.

inline constexpr std::size_t kBackupsMax = 20'000;
inline constexpr std::size_t kUnscheduledBackupsMax = 5'000;
inline constexpr std::size_t kRestoresMax = 4'096;
inline constexpr std::size_t kOtherStoresMax = 256;
inline constexpr std::size_t kNamedDeletedTopicsMax = 16;  // in one Backup

struct BackupStatus {
  /// Counts the scheduled backups. The name of each object has the round in which it was written.
  std::int64_t round = 0;
  /// No commit may name a new object of a round below this one.
  std::int64_t floor = 0;
  /// The `image_end` of the oldest backup that has not expired; 0 until the first one expires.
  Offset kept_from{0};
  /// When a backup has last requested uploads from the group coordinators, and from the leaders of
  /// all or of single topics.
  Offset offsets_requested{0};
  Offset uploads_requested{0};
  std::map<TopicId, Offset> topic_uploads_requested{};
  TimestampMs first_time = kNoTimestamp;  // of the first backup's begin
  TimestampMs round_time = kNoTimestamp;
  TimestampMs complete_time = kNoTimestamp;  // of the newest complete backup
  TimestampMs sweep_time = kNoTimestamp;
  std::int64_t interval_ms = 0;  // when the latest backup began
  /// The stores that this cluster has left or was restored from, with the offset of their adoption
  /// or kNoOffset.
  std::map<Uuid, Offset> other_stores{};

  /// The time since a complete backup or a sweep, or else since the first backup began; -1 before
  /// that.
  [[nodiscard]] std::int64_t age_ms(TimestampMs event, TimestampMs now) const {
    if (first_time == kNoTimestamp) return -1;
    return std::max<std::int64_t>(0, now - (event != kNoTimestamp ? event : first_time));
  }
  [[nodiscard]] Offset uploads_requested_of(const TopicId& topic) const {
    const auto found = topic_uploads_requested.find(topic);
    return found != topic_uploads_requested.end() ? found->second : uploads_requested;
  }
  friend bool operator==(const BackupStatus&, const BackupStatus&) = default;
};

/// A backup is registered before its object is written, so an unknown object is another cluster's.
struct Backup {
  Offset number = kNoOffset;  // of the entry that has begun it
  std::uint64_t ticket = 0;   // random
  std::int64_t round = 0;
  bool is_scheduled = false;
  // These are set once the object is stored:
  std::string name{};
  std::uint32_t bytes = 0;
  Offset image_end = kNoOffset;
  TimestampMs time = kNoTimestamp;
  bool is_complete = false;
  std::uint32_t topics_checksum = 0;  // over the topic ids, so that a search can skip backups
  /// The latest restore from it. Its objects stay until the oldest backup contains that restore.
  Offset restored_at = kNoOffset;
  /// From kSharedTierVersion on: the names of the first topics for whose deletion it was made.
  std::vector<std::string> deleted_topics{};

  [[nodiscard]] bool is_stored() const { return !name.empty(); }
  friend bool operator==(const Backup&, const Backup&) = default;
};

/// The object with the committed offsets of one partition of __consumer_offsets.
struct OffsetList {
  PartitionIndex partition;
  Offset as_of{0};     // the BackupStatus::offsets_requested that the coordinator had seen
  std::string name{};  // empty if there are no offsets
  std::uint32_t bytes = 0;
  std::uint32_t checksum = 0;  // of the offsets alone
  std::int64_t round = 0;
  friend bool operator==(const OffsetList&, const OffsetList&) = default;
};

/// Topics that one command has restored. Retention deletes none of their records while this exists.
struct Restore {
  Offset number = kNoOffset;  // of that command's entry
  std::string backup{};
  TimestampMs time = kNoTimestamp;
  std::map<TopicId, TopicId> topics{};  // the new id for each id in the backup
  /// The backup's lists, by partition, and the coordinators here that have imported them.
  std::vector<OffsetList> offset_lists{};
  std::set<PartitionIndex> imported{};

  /// Clients can use the topics once all coordinators have imported their offsets.
  [[nodiscard]] bool is_imported() const { return offset_lists.empty(); }
  friend bool operator==(const Restore&, const Restore&) = default;
};

/// Replaces one item of the BackupCatalog, or removes it.
struct BackupRecord {
  std::variant<BackupStatus, Backup, OffsetList, Restore> item;
  bool is_removed = false;
  static const RecordKind<BackupRecord> kKind;
  friend bool operator==(const BackupRecord&, const BackupRecord&) = default;
};

/// Part of the MetadataImage. Copies share their items.
class BackupCatalog {
 public:
  [[nodiscard]] const BackupStatus& status() const { return status_; }
  /// By number. Expired backups stay while a restore needs their objects.
  [[nodiscard]] const SharedMap<Offset, Backup>& all() const { return backups_; }
  [[nodiscard]] const SharedMap<PartitionIndex, OffsetList>& offset_lists() const {
    return offset_lists_;
  }
  [[nodiscard]] const SharedMap<Offset, Restore>& restores() const { return restores_; }

  [[nodiscard]] bool can_restore(const Backup& backup) const {
    return backup.is_stored() && backup.image_end >= status_.kept_from;
  }
  /// Whether the object of such a backup must have been written by another cluster.
  [[nodiscard]] bool is_foreign(Offset number, std::uint64_t ticket) const;
  /// These return null if there is none.
  [[nodiscard]] const Backup* find_by_ticket(std::uint64_t ticket) const;
  [[nodiscard]] const Restore* restore_of(const TopicId& topic) const;
  [[nodiscard]] bool is_restoring(const TopicId& topic) const;

  /// Returns the change of the state hash.
  std::uint64_t apply(const BackupRecord& record);

 private:
  BackupStatus status_;
  SharedMap<Offset, Backup> backups_;
  SharedMap<PartitionIndex, OffsetList> offset_lists_;
  SharedMap<Offset, Restore> restores_;
  SharedMap<TopicId, Offset> restored_topics_;  // an index of restores_
};

/// A step of a backup or a sweep. Any node may run those.
struct AlterBackups {
  /// The numbers travel between nodes.
  enum class Action : std::uint8_t {
    kBegin = 0,           // registers `backup`; a scheduled one must be of the next round
    kRequestUploads = 1,  // of `topics`, or of all topics if it is empty
    kFinish = 2,          // `backup` is stored
    kFinishSweep = 3,
    kLeaveStore = 4,  // `store` has the object of `backup`, or a claim if that has no number
    kAdoptStore = 5,
    kResetStore = 6,  // the bucket lacks `store`, so the cluster forgets all uploads and backups
  };

  Action action = Action::kBegin;
  Uuid store{};
  TimestampMs time = kNoTimestamp;
  Backup backup{};
  std::vector<TopicId> topics{};
  static const CommandKind<AlterBackups> kKind;
  friend bool operator==(const AlterBackups&, const AlterBackups&) = default;
};

/// From group coordinators. The controller skips outdated items.
struct ReportOffsetLists {
  NodeId broker;
  std::vector<OffsetList> uploaded{};
  std::vector<std::pair<Offset, PartitionIndex>> imported{};  // the restore, and the coordinator
  static const CommandKind<ReportOffsetLists> kKind;
  friend bool operator==(const ReportOffsetLists&, const ReportOffsetLists&) = default;
};

struct RestoreTopics;  // restore_topics.h

struct BackupsImage {
  using Records = TypeList<BackupRecord>;
  using Commands = TypeList<AlterBackups, ReportOffsetLists, RestoreTopics>;

  std::shared_ptr<const BackupCatalog> catalog = std::make_shared<const BackupCatalog>();
};

}  // namespace millrace::controller
