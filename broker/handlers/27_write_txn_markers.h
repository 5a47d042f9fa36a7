#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/write_txn_markers.h"

namespace millrace::broker {

/// Aborts only: a commit by hand could not be part of any decision.
void start_write_txn_markers(Desk& desk, Call call, kafka::WriteTxnMarkersRequest request);

}  // namespace millrace::broker
