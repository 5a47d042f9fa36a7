#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/add_offsets_to_txn.h"

namespace millrace::broker {

void start_add_offsets_to_txn(HandlerContext& context, Call call,
                              kafka::AddOffsetsToTxnRequest request);

}  // namespace millrace::broker
