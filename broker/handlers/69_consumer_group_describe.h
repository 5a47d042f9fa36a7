#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/consumer_group_describe.h"

namespace millrace::broker {

void start_consumer_group_describe(HandlerContext& context, Call call,
                                   kafka::ConsumerGroupDescribeRequest request);

}  // namespace millrace::broker
