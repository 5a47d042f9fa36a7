#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/fetch.h"

namespace millrace::broker {

void start_fetch(HandlerContext& context, Call call, kafka::FetchRequest request);

}  // namespace millrace::broker
