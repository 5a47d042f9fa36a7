#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/create_topics.h"

namespace millrace::broker {

void start_create_topics(HandlerContext& context, Call call, kafka::CreateTopicsRequest request);

}  // namespace millrace::broker
