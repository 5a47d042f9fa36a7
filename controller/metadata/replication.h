#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/settings/settings.h"
#include "controller/metadata/image.h"

/// The replication factor of new topics, and min.insync.replicas. Each partition stores the latter,
/// and is updated when the settings change: see controller/ops/min_isr.h.
namespace millrace::controller {

/// Returns one sentence on why the cluster cannot replicate partitions yet; nothing if it can.
std::optional<std::string> why_one_replica(const MetadataImage& image);

/// The replication factor of a topic that specifies none: default.replication.factor if that is
/// set, otherwise 3 or the number of nodes, whichever is less.
std::int64_t default_replication_factor(const Settings& settings, const MetadataImage& image);

/// Errors: kInvalidReplicationFactor while that default is too low only because some of the voters
/// have not registered yet.
Status check_default_factor_is_final(const Settings& settings, const MetadataImage& image,
                                     std::span<const NodeId> voters);

/// Returns the value that a node reports for an unset setting if new topics get something other
/// than the default in the table of settings. Returns nothing for all other settings.
std::optional<std::int64_t> effective_default(const Settings& settings, const MetadataImage& image,
                                              std::string_view name);

/// min.insync.replicas for a partition with this many replicas: the topic's setting, else the
/// cluster's, capped at `replicas`. If neither is set: 2 with three or more replicas, else 1.
std::int32_t min_isr_of(const Settings& settings, const SettingMap& configs, std::size_t replicas);

}  // namespace millrace::controller
