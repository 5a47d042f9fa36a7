#pragma once

#include <set>
#include <string_view>

#include "controller/metadata/image.h"

namespace millrace::controller {

/// Operators demote and cordon a broker with these dynamic settings of that one broker, which last
/// until it is unregistered.
inline constexpr std::string_view kDemotedSetting = "millrace.demoted";
inline constexpr std::string_view kCordonedSetting = "cordoned.log.dirs";

/// A demoted broker leads a partition, or the quorum, only where no other can.
[[nodiscard]] bool is_demoted(const MetadataImage& image, NodeId id);
[[nodiscard]] std::set<NodeId> demoted_brokers(const MetadataImage& image);
/// A cordoned broker gets no new replicas.
[[nodiscard]] bool is_cordoned(const MetadataImage& image, NodeId id);

}  // namespace millrace::controller
