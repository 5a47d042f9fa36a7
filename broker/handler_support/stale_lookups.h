#pragma once

#include "broker/requests/handler_context.h"

/// A node that is cut off from the controller still names the old leaders in Metadata and
/// FindCoordinator. It has to respond, since no other node may be left. But clients repeat those
/// requests on the same connection for as long as it is open, and so would never find the new
/// leaders.
namespace millrace::broker {

/// How many such responses one connection gets. The count begins again after a pause.
inline constexpr int kStaleLookupsMax = 3;
inline constexpr Duration kStaleLookupMemory = std::chrono::minutes(1);

/// Whether another replica may have replaced the leader without this node's knowledge.
[[nodiscard]] bool may_have_new_leader(const MetadataView& metadata,
                                       const controller::Partition& state);

/// Counts a response that may be stale. Returns false if it has closed the connection instead.
[[nodiscard]] bool admit_stale_lookup(HandlerContext& context, const Call& call);

}  // namespace millrace::broker
