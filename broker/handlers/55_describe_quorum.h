#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_quorum.h"

namespace millrace::broker {

void start_describe_quorum(HandlerContext& context, Call call,
                           kafka::DescribeQuorumRequest request);

}  // namespace millrace::broker
