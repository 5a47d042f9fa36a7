#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/delete_topics.h"

namespace millrace::broker {

void start_delete_topics(HandlerContext& context, Call call, kafka::DeleteTopicsRequest request);

}  // namespace millrace::broker
