#pragma once

#include <optional>
#include <set>
#include <string>

#include "broker/groups/group.h"

/// The topics that a group subscribes to. Pure.
namespace millrace::broker {

/// Returns the topics that the members subscribe to, or nullopt if they are unknown: the members
/// are not consumers, a subscription cannot be decoded, or a pattern is not resolved yet.
std::optional<std::set<std::string>> subscribed_topics(const Group& group);

}  // namespace millrace::broker
