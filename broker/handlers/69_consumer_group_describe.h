#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/consumer_group_describe.h"

namespace millrace::broker {

void start_consumer_group_describe(Desk& desk, Call call,
                                   kafka::ConsumerGroupDescribeRequest request);

}  // namespace millrace::broker
