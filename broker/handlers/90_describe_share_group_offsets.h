#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_share_group_offsets.h"

namespace millrace::broker {

void start_describe_share_group_offsets(HandlerContext& context, Call call,
                                        kafka::DescribeShareGroupOffsetsRequest request);

}  // namespace millrace::broker
