#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/delete_share_group_offsets.h"

namespace millrace::broker {

void start_delete_share_group_offsets(HandlerContext& context, Call call,
                                      kafka::DeleteShareGroupOffsetsRequest request);

}  // namespace millrace::broker
