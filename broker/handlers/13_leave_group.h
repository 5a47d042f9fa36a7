#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/leave_group.h"

namespace millrace::broker {

void start_leave_group(HandlerContext& context, Call call, kafka::LeaveGroupRequest request);

}  // namespace millrace::broker
