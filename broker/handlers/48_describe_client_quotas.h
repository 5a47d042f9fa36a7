#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_client_quotas.h"

namespace millrace::broker {

void start_describe_client_quotas(HandlerContext& context, Call call,
                                  kafka::DescribeClientQuotasRequest request);

}  // namespace millrace::broker
