#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/offset_fetch.h"

namespace millrace::broker {

void start_offset_fetch(HandlerContext& context, Call call, kafka::OffsetFetchRequest request);

}  // namespace millrace::broker
