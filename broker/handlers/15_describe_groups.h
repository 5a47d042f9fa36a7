#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_groups.h"

namespace millrace::broker {

void start_describe_groups(HandlerContext& context, Call call,
                           kafka::DescribeGroupsRequest request);

}  // namespace millrace::broker
