#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/write_txn_markers.h"

namespace millrace::broker {

/// Accepts only abort markers, with which an operator ends a hanging transaction. Commit markers
/// are rejected, because only the transaction coordinator may decide to commit.
void start_write_txn_markers(HandlerContext& context, Call call,
                             kafka::WriteTxnMarkersRequest request);

}  // namespace millrace::broker
