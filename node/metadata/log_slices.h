#pragma once

#include <optional>

#include "controller/metadata/image.h"
#include "node/partitions/partition_store.h"

namespace millrace::node {

/// A shard gets at most so many new logs in one tick, because its other partitions wait meanwhile.
/// The logs of a reassignment cost more: they catch up, join their ISRs and may become leaders.
inline constexpr std::size_t kLogsPerSliceMax = 250;
inline constexpr std::size_t kReassignedLogsPerSliceMax = 64;

/// Removes the logs for one tick from `logs`, and returns them. Returns nothing, and removes
/// nothing, if all logs fit into that tick.
std::optional<LogsByShard> take_slice(LogsByShard& logs, const controller::MetadataImage& image);

}  // namespace millrace::node
