#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/heartbeat.h"

namespace millrace::broker {

void start_heartbeat(HandlerContext& context, Call call, kafka::HeartbeatRequest request);

}  // namespace millrace::broker
