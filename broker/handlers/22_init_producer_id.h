#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/init_producer_id.h"

namespace millrace::broker {

void start_init_producer_id(HandlerContext& context, Call call,
                            kafka::InitProducerIdRequest request);

}  // namespace millrace::broker
