#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/produce.h"

namespace millrace::broker {

void start_produce(HandlerContext& context, Call call, kafka::ProduceRequest request);

}  // namespace millrace::broker
