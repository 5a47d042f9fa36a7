#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_topic_partitions.h"

namespace millrace::broker {

void start_describe_topic_partitions(HandlerContext& context, Call call,
                                     kafka::DescribeTopicPartitionsRequest request);

}  // namespace millrace::broker
