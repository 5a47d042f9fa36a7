#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/consumer_group_heartbeat.h"

namespace millrace::broker {

void start_consumer_group_heartbeat(Desk& desk, Call call,
                                    kafka::ConsumerGroupHeartbeatRequest request);

}  // namespace millrace::broker
