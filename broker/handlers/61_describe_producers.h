#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_producers.h"

namespace millrace::broker {

/// The idempotent producers that the replicas on this node remember.
void start_describe_producers(HandlerContext& context, Call call,
                              kafka::DescribeProducersRequest request);

}  // namespace millrace::broker
