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
  GroupProgress news;
};
/// Nothing when the group is not coordinated here; 0 when it has committed nothing.
using FindCommitted = std::function<std::optional<Offset>(
    const std::string& group, const std::string& topic, PartitionIndex partition)>;

/// What a coordinator tells the leaders of partitions whose topics have millrace.retention.groups:
/// how far those groups have read. Said again every kGroupProgressInterval, so that silence means
/// that nobody knows.
std::vector<AddressedProgress> group_progress_news(const controller::MetadataImage& image,
                                                   const FindCommitted& committed);

/// The groups that any topic names in millrace.retention.groups.
std::set<std::string> retention_groups(const controller::MetadataImage& image);

}  // namespace millrace::broker
