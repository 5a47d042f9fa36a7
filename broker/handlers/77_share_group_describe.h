#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/share_group_describe.h"

namespace millrace::broker {

void start_share_group_describe(HandlerContext& context, Call call,
                                kafka::ShareGroupDescribeRequest request);

}  // namespace millrace::broker
