#pragma once

#include <string>

#include "broker/groups/share/share_group.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

/// Kafka's name for its only assignor of share groups.
inline constexpr const char* kShareAssignor = "simple";

/// Returns a member's partitions. Each partition of a topic has as many seats as it takes to give
/// every subscriber one, and the seats are dealt to the subscribers in turn. Requires: the group
/// has the member.
ShareAssignment assign_share_member(const ShareGroup& group, const std::string& member_id,
                                    const controller::MetadataImage& image);
/// Returns the same for all members, by their ids.
std::map<std::string, ShareAssignment> assign_share_group(const ShareGroup& group,
                                                          const controller::MetadataImage& image);

}  // namespace millrace::broker
