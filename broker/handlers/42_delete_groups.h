#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/delete_groups.h"

namespace millrace::broker {

void start_delete_groups(HandlerContext& context, Call call, kafka::DeleteGroupsRequest request);

}  // namespace millrace::broker
