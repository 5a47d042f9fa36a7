#pragma once

#include "broker/requests/handler_context.h"

/// When a node closes a connection to make its client look for a leader or coordinator again: a
/// client would keep requesting metadata from a node without the lease, and librdkafka abandons
/// refused lookups. But a closed connection also has a cost: clients authenticate again, and
/// librdkafka can deadlock when it has lost all connections.
namespace millrace::broker {

/// How long a connection stays open while every node that could know a newer leader has stopped. It
/// is closed in the end, because a firewall that resets connections looks like a stopped process.
inline constexpr Duration kStoppedNodesDisconnectTime = std::chrono::minutes(1);

/// Whether the node has just lost its lease, and may serve again in a moment.
[[nodiscard]] bool awaits_renewal(const MetadataView& metadata);

/// Whether closing the connection may get its client to a new leader. If not, the handler responds,
/// with a retriable error where it cannot serve the request.
[[nodiscard]] bool may_reach_new_leader(HandlerContext& context, const Call& call);

/// Closes the connections on which librdkafka has abandoned a lookup, so that the client repeats
/// it.
void close_after_abandoned_lookups(HandlerContext& context);

}  // namespace millrace::broker
