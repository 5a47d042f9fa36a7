#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/offset_for_leader_epoch.h"

namespace millrace::broker {

void start_offset_for_leader_epoch(HandlerContext& context, Call call,
                                   kafka::OffsetForLeaderEpochRequest request);

}  // namespace millrace::broker
