#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/replication/messages.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

struct AddressedProgress {
  NodeId leader;
  GroupProgress progress;
};
/// Returns the group's committed offset: 0 if it has none, and nullopt if this shard does not
/// coordinate the group.
using FindCommitted = std::function<std::optional<Offset>(
    const std::string& group, const std::string& topic, PartitionIndex partition)>;

/// Returns the committed offsets that a coordinator reports to the leaders of partitions whose
/// topics have millrace.retention.groups. The coordinator repeats the reports every
/// kGroupProgressInterval. A leader without a recent report treats the offsets as unknown.
std::vector<AddressedProgress> group_progress_reports(const controller::MetadataImage& image,
                                                      const FindCommitted& committed);

/// The groups that any topic names in millrace.retention.groups.
std::set<std::string> retention_groups(const controller::MetadataImage& image);

}  // namespace millrace::broker
