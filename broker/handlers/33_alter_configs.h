#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_configs.h"

namespace millrace::broker {

void start_alter_configs(HandlerContext& context, Call call, kafka::AlterConfigsRequest request);

}  // namespace millrace::broker
