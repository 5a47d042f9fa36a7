#pragma once

#include <string_view>

namespace millrace::broker {

/// Whether a consumer with this software name and version (KIP-511) is known to accept a preferred
/// read replica, and to return to the leader within seconds when that replica is lost.
/// docs/operations/cost.md lists them.
[[nodiscard]] bool recovers_from_lost_follower(std::string_view name, std::string_view version);

}  // namespace millrace::broker
