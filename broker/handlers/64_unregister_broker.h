#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/unregister_broker.h"

namespace millrace::broker {

void start_unregister_broker(HandlerContext& context, Call call,
                             kafka::UnregisterBrokerRequest request);

}  // namespace millrace::broker
