#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_log_dirs.h"

namespace millrace::broker {

void start_describe_log_dirs(HandlerContext& context, Call call,
                             kafka::DescribeLogDirsRequest request);

}  // namespace millrace::broker
