#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_cluster.h"

namespace millrace::broker {

void start_describe_cluster(HandlerContext& context, Call call,
                            kafka::DescribeClusterRequest request);

}  // namespace millrace::broker
