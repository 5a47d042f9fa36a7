#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/share_fetch.h"

namespace millrace::broker {

void start_share_fetch(HandlerContext& context, Call call, kafka::ShareFetchRequest request);

}  // namespace millrace::broker
