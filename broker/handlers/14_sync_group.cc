#include "broker/handlers/14_sync_group.h"

#include "broker/handler_support/group_forwarding.h"

namespace millrace::broker {

void start_sync_group(HandlerContext& context, Call call, kafka::SyncGroupRequest request) {
  forward_to_group_coordinator<kafka::SyncGroupResponse>(context, std::move(call),
                                                         std::move(request));
}

}  // namespace millrace::broker
