#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/write_txn_markers.h"

namespace millrace::broker {

/// Aborts only: a commit by hand could not be part of any decision.
void start_write_txn_markers(HandlerContext& context, Call call,
                             kafka::WriteTxnMarkersRequest request);

}  // namespace millrace::broker
