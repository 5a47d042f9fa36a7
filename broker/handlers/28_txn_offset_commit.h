#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/txn_offset_commit.h"

namespace millrace::broker {

void start_txn_offset_commit(HandlerContext& context, Call call,
                             kafka::TxnOffsetCommitRequest request);

}  // namespace millrace::broker
