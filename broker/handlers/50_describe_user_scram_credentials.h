#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_user_scram_credentials.h"

namespace millrace::broker {

/// Tells of each credential its mechanism and how many iterations it has, and nothing else.
void start_describe_user_scram_credentials(HandlerContext& context, Call call,
                                           kafka::DescribeUserScramCredentialsRequest request);

}  // namespace millrace::broker
