#pragma once

#include "broker/requests/api_entry.h"
#include "proto/kafka/messages/describe_client_usage.h"

namespace millrace::broker {

void start_describe_client_usage(HandlerContext& context, Call call,
                                 kafka::DescribeClientUsageRequest request);

}  // namespace millrace::broker
