#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/offset_commit.h"

namespace millrace::broker {

void start_offset_commit(HandlerContext& context, Call call, kafka::OffsetCommitRequest request);

}  // namespace millrace::broker
