#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_acls.h"

namespace millrace::broker {

/// Answered from the shard's image.
void start_describe_acls(HandlerContext& context, Call call, kafka::DescribeAclsRequest request);

}  // namespace millrace::broker
