#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/write_txn_markers.h"

namespace millrace::broker {

/// Accepts only abort markers: a manual commit marker would have no coordinator's decision behind
/// it.
void start_write_txn_markers(HandlerContext& context, Call call,
                             kafka::WriteTxnMarkersRequest request);

}  // namespace millrace::broker
