#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_configs.h"

namespace millrace::broker {

void start_describe_configs(HandlerContext& context, Call call,
                            kafka::DescribeConfigsRequest request);

}  // namespace millrace::broker
