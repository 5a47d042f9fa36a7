#pragma once

#include <map>
#include <vector>

#include "cli/client/client.h"
#include "cli/commands/topic_items.h"

namespace millrace::cli {

/// The eligible leader replicas of the topic's partitions that have no leader: any of them can
/// become the leader without data loss once it runs. Empty if the cluster does not report them.
std::map<PartitionIndex, std::vector<std::int32_t>> eligible_replicas(Client& client,
                                                                      const MetadataTopic& topic);

}  // namespace millrace::cli
