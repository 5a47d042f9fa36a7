#include "broker/handler_support/disconnects.h"

#include <algorithm>

namespace millrace::broker {
namespace {

bool have_doubted_nodes_stopped(const MetadataView& metadata) {
  const LeaseState& lease = metadata.lease();
  return !lease.stopped.empty() &&
         std::ranges::all_of(metadata.image().brokers(), [&](const auto& each) {
           const auto& [id, broker] = each;
           return id == metadata.self() || broker.fenced || !lease.doubts(id) ||
                  std::ranges::count(lease.stopped, id) > 0;
         });
}

}  // namespace

bool awaits_renewal(const MetadataView& metadata) {
  const bool is_demoted = !metadata.disk().reason.empty();
  return metadata.lease().awaits_renewal && !is_demoted;
}

bool may_reach_new_leader(HandlerContext& context, const Call& call) {
  const MetadataView& metadata = context.metadata();
  if (awaits_renewal(metadata)) return false;
  if (!have_doubted_nodes_stopped(metadata)) return true;
  const MonotonicTime now = context.now().mono;
  auto& [first, last] = context.clients().spared_disconnects(call.id.connection);
  if (!last || now - *last > kStoppedNodesDisconnectTime / 2) first = now;
  last = now;
  return now - first >= kStoppedNodesDisconnectTime;
}

void close_after_abandoned_lookups(HandlerContext& context) {
  AbandonedLookups& lookups = context.abandoned_lookups();
  if (!lookups.has_suspects() || awaits_renewal(context.metadata())) return;
  const Duration silence = have_doubted_nodes_stopped(context.metadata())
                               ? kStoppedNodesDisconnectTime
                               : AbandonedLookups::kSilence;
  for (const ConnectionId connection : lookups.find_silent_since(context.now().mono - silence)) {
    if (context.pending().has_request_of(connection)) continue;
    lookups.forget(connection);
    // A share consumer does not give up, and would lose its acquired records.
    if (context.share_connections().contains(connection)) continue;
    context.close_connection(
        {connection, kNoRequest},
        "a group had no coordinator, and librdkafka may wait for a connection to "
        "close before it looks again; no action is needed");
  }
}

}  // namespace millrace::broker
