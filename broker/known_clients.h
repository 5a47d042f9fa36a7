#pragma once

#include <string_view>

namespace millrace::broker {

/// Whether a consumer with this software name and version (KIP-511) is known to accept a preferred
/// read replica, and to return to the leader within seconds when that replica is lost.
/// docs/operations/cost.md lists them.
[[nodiscard]] bool recovers_from_lost_follower(std::string_view name, std::string_view version);

/// Whether the client can hang when a broker leaves the Metadata response: librdkafka does
/// from 2.10 on. A binding that does not report the library's version counts as recent.
[[nodiscard]] bool hangs_after_broker_removal(std::string_view name, std::string_view version);

/// Whether the client can stay with the wrong node for good when the follower that it reads from
/// becomes the leader: librdkafka can (docs/decisions/0061-a-follower-becomes-the-leader.md).
[[nodiscard]] bool can_miss_promoted_follower(std::string_view name);

/// Whether the client gives up on an OffsetFetch request that reaches a former coordinator, as
/// librdkafka does (docs/decisions/0062-a-coordinator-moves.md).
[[nodiscard]] bool abandons_refused_offset_fetch(std::string_view name);

/// Whether the client's transactional producer can hang after COORDINATOR_NOT_AVAILABLE for a
/// group, as that of librdkafka does (docs/decisions/0062-a-coordinator-moves.md).
[[nodiscard]] bool abandons_refused_coordinator_lookup(std::string_view name);

/// Whether the client aborts its application if a subscription matches none of its metrics, as
/// librdkafka does from 2.5.0 to 2.5.2.
[[nodiscard]] bool aborts_on_unmatched_subscription(std::string_view name,
                                                    std::string_view version);

/// Whether the client ignores a follower's NOT_LEADER_OR_FOLLOWER until the leader epoch changes.
/// It returns to the leader only when the connection closes.
[[nodiscard]] inline bool stays_with_rejecting_follower(std::string_view name) {
  return name == "kgo";
}

}  // namespace millrace::broker
