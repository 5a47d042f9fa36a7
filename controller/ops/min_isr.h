#pragma once

#include "base/settings/settings.h"
#include "controller/metadata/image.h"
#include "controller/metadata/records.h"

namespace millrace::controller {

/// The most partitions that one transaction changes: a metadata log entry has at most 32 MiB.
inline constexpr std::size_t kMinIsrChangesMax = 100'000;

/// Returns records that update the partitions whose min.insync.replicas differs from the settings
/// of topic and cluster, at most kMinIsrChangesMax. The controller's ticks update the rest, and
/// also handle nodes that were started with another value in their configuration.
///
/// During a reassignment the number of original replicas counts. A partition without a leader keeps
/// a larger value while its ELR has members: with the smaller one they could not be elected.
MetadataTransaction update_min_isr(const Settings& settings, const MetadataImage& image);
/// The same for some topics.
MetadataTransaction update_min_isr(const Settings& settings,
                                   const std::vector<const Topic*>& topics);

}  // namespace millrace::controller
