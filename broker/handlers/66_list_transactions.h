#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/list_transactions.h"

namespace millrace::broker {

void start_list_transactions(HandlerContext& context, Call call,
                             kafka::ListTransactionsRequest request);

}  // namespace millrace::broker
