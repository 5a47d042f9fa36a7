#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/list_config_resources.h"

namespace millrace::broker {

void start_list_config_resources(HandlerContext& context, Call call,
                                 kafka::ListConfigResourcesRequest request);

}  // namespace millrace::broker
