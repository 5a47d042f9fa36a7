#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/list_groups.h"

namespace millrace::broker {

void start_list_groups(HandlerContext& context, Call call, kafka::ListGroupsRequest request);

}  // namespace millrace::broker
