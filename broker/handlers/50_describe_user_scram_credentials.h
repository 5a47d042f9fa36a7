#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_user_scram_credentials.h"

namespace millrace::broker {

/// Responds with only the mechanism and the iteration count of each credential.
void start_describe_user_scram_credentials(HandlerContext& context, Call call,
                                           kafka::DescribeUserScramCredentialsRequest request);

}  // namespace millrace::broker
