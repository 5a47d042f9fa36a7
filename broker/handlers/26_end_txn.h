#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/end_txn.h"

namespace millrace::broker {

/// Responds when the decision to commit or abort is stored, before the markers are written.
void start_end_txn(HandlerContext& context, Call call, kafka::EndTxnRequest request);

}  // namespace millrace::broker
