#pragma once

#include <string>
#include <utility>
#include <vector>

#include "controller/metadata/backup.h"
#include "controller/metadata/records.h"

namespace millrace::controller {

/// These commands are sent only where millrace.version is at least 5.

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
  };

  Action action = Action::kBegin;
  Uuid store{};
  TimestampMs time = kNoTimestamp;
  Backup backup{};
  std::vector<TopicId> topics{};
  friend bool operator==(const AlterBackups&, const AlterBackups&) = default;
};

/// From group coordinators. The controller skips outdated items.
struct ReportOffsetLists {
  NodeId broker;
  std::vector<OffsetList> uploaded{};
  std::vector<std::pair<Offset, PartitionIndex>> imported{};  // the restore, and the coordinator
  friend bool operator==(const ReportOffsetLists&, const ReportOffsetLists&) = default;
};

/// Creates all topics of `excerpt`, each by itself. The result has an item for each, in the order
/// of their names.
struct RestoreTopics {
  std::string backup;  // its name
  /// Snapshot records of the backup's image: topics with their tiers, and the mirrors to create.
  MetadataTransaction excerpt{};
  std::vector<OffsetList> offset_lists{};  // see Restore
  /// Empty for a backup of this cluster. Otherwise the stores that the backup may refer to, its own
  /// first.
  std::vector<Uuid> stores{};
  TimestampMs time = kNoTimestamp;
  std::string new_name{};  // of the only topic
  bool replaces = false;   // deletes a topic that has the name
  /// The stores cannot be adopted, and topics get at most as many replicas as there are nodes.
  bool is_drill = false;
  bool validate_only = false;
  friend bool operator==(const RestoreTopics&, const RestoreTopics&) = default;
};

}  // namespace millrace::controller
