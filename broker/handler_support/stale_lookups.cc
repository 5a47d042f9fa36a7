#include "broker/handler_support/stale_lookups.h"

#include <algorithm>

#include "broker/handler_support/disconnects.h"

namespace millrace::broker {

bool may_have_new_leader(const MetadataView& metadata, const controller::Partition& state) {
  if (state.leader == metadata.self()) return metadata.lacks_lease(state);
  // Another leader may have added any replica to the ISR.
  return std::ranges::any_of(state.replicas, [&](NodeId node) {
    return node != state.leader && node != metadata.self() && metadata.lease().doubts(node);
  });
}

bool admit_stale_lookup(HandlerContext& context, const Call& call) {
  if (!may_reach_new_leader(context, call)) return true;
  auto& [count, last] = context.clients().stale_lookups(call.id.connection);
  if (context.now().mono - std::exchange(last, context.now().mono) > kStaleLookupMemory) count = 0;
  if (++count <= kStaleLookupsMax) return true;
  context.close(call,
                "this node is cut off from the controller or has a hung disk, and another one may "
                "know newer leaders");
  return false;
}

}  // namespace millrace::broker
