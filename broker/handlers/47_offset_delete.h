#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/offset_delete.h"

namespace millrace::broker {

void start_offset_delete(HandlerContext& context, Call call, kafka::OffsetDeleteRequest request);

}  // namespace millrace::broker
