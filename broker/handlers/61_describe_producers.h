#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_producers.h"

namespace millrace::broker {

/// Responds with the state of the idempotent producers known to this node's replicas of the
/// requested partitions.
void start_describe_producers(HandlerContext& context, Call call,
                              kafka::DescribeProducersRequest request);

}  // namespace millrace::broker
