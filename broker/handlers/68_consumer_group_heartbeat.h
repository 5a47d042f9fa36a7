#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/consumer_group_heartbeat.h"

namespace millrace::broker {

void start_consumer_group_heartbeat(HandlerContext& context, Call call,
                                    kafka::ConsumerGroupHeartbeatRequest request);

}  // namespace millrace::broker
