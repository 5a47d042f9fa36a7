#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/join_group.h"

namespace millrace::broker {

void start_join_group(HandlerContext& context, Call call, kafka::JoinGroupRequest request);

}  // namespace millrace::broker
