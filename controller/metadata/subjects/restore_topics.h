#pragma once

#include <string>
#include <vector>

#include "controller/metadata/records.h"

namespace millrace::controller {

/// Creates all topics of `excerpt`, each by itself. The result has an item for each, in the order
/// of their names. This command of the BackupsImage has a header of its own, because it contains
/// records of all subjects.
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
  static const CommandKind<RestoreTopics> kKind;
  friend bool operator==(const RestoreTopics&, const RestoreTopics&) = default;
};

}  // namespace millrace::controller
