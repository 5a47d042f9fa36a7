#include "broker/handler_support/stale_lookups.h"

#include <algorithm>

namespace millrace::broker {

bool may_have_new_leader(const MetadataView& metadata, NodeId leader,
                         std::span<const NodeId> replicas) {
  return std::ranges::any_of(replicas, [&](NodeId node) {
    return node != leader && node != metadata.self() && metadata.lease().doubts(node);
  });
}

bool admit_lookup(HandlerContext& context, const Call& call, bool may_be_stale) {
  int& count = context.clients().stale_lookups(call.id.connection);
  if (!context.metadata().lease().is_expired) count = 0;
  if (!may_be_stale || ++count <= kStaleLookupsMax) return true;
  context.close(call,
                "this node is cut off from the controller or has a hung disk, and another one may "
                "know newer leaders");
  return false;
}

}  // namespace millrace::broker
