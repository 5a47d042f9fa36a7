#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/create_partitions.h"

namespace millrace::broker {

void start_create_partitions(HandlerContext& context, Call call,
                             kafka::CreatePartitionsRequest request);

}  // namespace millrace::broker
