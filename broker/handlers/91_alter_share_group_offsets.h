#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_share_group_offsets.h"

namespace millrace::broker {

void start_alter_share_group_offsets(HandlerContext& context, Call call,
                                     kafka::AlterShareGroupOffsetsRequest request);

}  // namespace millrace::broker
