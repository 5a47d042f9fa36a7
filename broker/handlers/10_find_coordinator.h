#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/find_coordinator.h"

namespace millrace::broker {

void start_find_coordinator(HandlerContext& context, Call call,
                            kafka::FindCoordinatorRequest request);

}  // namespace millrace::broker
