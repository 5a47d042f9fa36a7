#pragma once

#include "base/settings/settings.h"
#include "controller/metadata/image.h"
#include "controller/metadata/records.h"

namespace millrace::controller {

/// Partitions that one transaction changes: an entry of the metadata log has at most 32 MiB.
inline constexpr std::size_t kMinIsrChangesMax = 100'000;

/// The partitions whose min.insync.replicas is not what the settings of topic and cluster say, as
/// they should be. At most kMinIsrChangesMax of them; the controller's ticks find the others, and
/// those whose nodes were started with another value in their configuration.
///
/// A partition that moves keeps to the number of its old replicas until the move ends. One without
/// a leader keeps a larger value while its ELR has members: with the smaller one they could not be
/// elected.
MetadataTransaction follow_min_isr(const Settings& settings, const MetadataImage& image);
/// The same for some topics.
MetadataTransaction follow_min_isr(const Settings& settings,
                                   const std::vector<const Topic*>& topics);

}  // namespace millrace::controller
