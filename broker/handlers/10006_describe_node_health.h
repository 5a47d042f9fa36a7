#pragma once

#include "broker/requests/api_entry.h"
#include "proto/kafka/messages/describe_node_health.h"

namespace millrace::broker {

void start_describe_node_health(HandlerContext& context, Call call,
                                kafka::DescribeNodeHealthRequest request);

}  // namespace millrace::broker
