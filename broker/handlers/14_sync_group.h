#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/sync_group.h"

namespace millrace::broker {

void start_sync_group(HandlerContext& context, Call call, kafka::SyncGroupRequest request);

}  // namespace millrace::broker
