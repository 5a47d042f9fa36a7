#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/share_acknowledge.h"

namespace millrace::broker {

void start_share_acknowledge(HandlerContext& context, Call call,
                             kafka::ShareAcknowledgeRequest request);

}  // namespace millrace::broker
