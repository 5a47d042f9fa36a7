#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/list_offsets.h"

namespace millrace::broker {

void start_list_offsets(HandlerContext& context, Call call, kafka::ListOffsetsRequest request);

}  // namespace millrace::broker
