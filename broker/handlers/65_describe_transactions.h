#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/describe_transactions.h"

namespace millrace::broker {

void start_describe_transactions(HandlerContext& context, Call call,
                                 kafka::DescribeTransactionsRequest request);

}  // namespace millrace::broker
