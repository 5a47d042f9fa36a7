#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "broker/ports.h"
#include "broker/record_check.h"
#include "broker/sasl/password_check.h"
#include "storage/log.h"

namespace millrace::controller {
struct CommandResult;
}

/// The messages from the rest of the node that concern a shard as a whole.
namespace millrace::broker {

/// Which partitions of the sender cannot be served from its disk: damaged, lost, or in a directory
/// that is out of use. Sent to every shard when it changes, because any shard answers Metadata.
struct OfflineChanged {
  ShardIndex from;
  std::set<TopicPartitionId> offline;
};

/// The controller finished a command.
struct CommandDone {
  std::uint64_t token = 0;
  std::shared_ptr<const controller::CommandResult> result;
};

/// A log of this shard, recovered or new.
struct OpenedLog {
  TopicPartitionId id;
  std::string topic;
  std::unique_ptr<storage::Log> log;
};

/// A new metadata image, with the logs that this shard owns from it on. A partition of the image
/// that is assigned here, owned by this shard and has no log is lost or its directory is out of
/// use. A shard answers no request before the first one.
struct MetadataPublished {
  std::shared_ptr<const controller::MetadataImage> image;
  std::vector<OpenedLog> opened;
  /// What was created at this metadata offset or later has no directory here yet: another message
  /// brings its logs.
  Offset made_end{INT64_MAX};
};

/// Whether the controller has answered this node within its session.
struct ControllerSilence {
  bool is_silent;
};

/// The state of this node's disk; both texts are empty while it is healthy.
struct DiskSlowness {
  /// Why the disk counts as slow beside those of the other nodes, so that the node is demoted.
  std::string reason;
  /// Which operation hangs. Without a `reason` the node only reports that.
  std::string hang{};
};

/// The Shard itself passes these to the parts that they concern.
struct ShardEvent
    : std::variant<OfflineChanged, CommandDone, PasswordChecked, RecordsChecked, MetadataPublished,
                   ControllerSilence, DiskSlowness, ReplicaMessages, ReplicaStreamChanged> {
  using variant::variant;
};

}  // namespace millrace::broker
