#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_acls.h"

namespace millrace::broker {

/// Responds from the shard's metadata image.
void start_describe_acls(HandlerContext& context, Call call, kafka::DescribeAclsRequest request);

}  // namespace millrace::broker
