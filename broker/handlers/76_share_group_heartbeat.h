#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/share_group_heartbeat.h"

namespace millrace::broker {

void start_share_group_heartbeat(HandlerContext& context, Call call,
                                 kafka::ShareGroupHeartbeatRequest request);

}  // namespace millrace::broker
