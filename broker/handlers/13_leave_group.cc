#include "broker/handlers/13_leave_group.h"

#include "broker/handler_support/group_forwarding.h"

namespace millrace::broker {

void start_leave_group(HandlerContext& context, Call call, kafka::LeaveGroupRequest request) {
  forward_to_group_coordinator<kafka::LeaveGroupResponse>(context, std::move(call),
                                                          std::move(request));
}

}  // namespace millrace::broker
