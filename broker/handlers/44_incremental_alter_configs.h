#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/incremental_alter_configs.h"

namespace millrace::broker {

void start_incremental_alter_configs(HandlerContext& context, Call call,
                                     kafka::IncrementalAlterConfigsRequest request);

}  // namespace millrace::broker
