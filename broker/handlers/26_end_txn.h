#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/end_txn.h"

namespace millrace::broker {

/// Answered when the decision is stored, before the markers are written.
void start_end_txn(Desk& desk, Call call, kafka::EndTxnRequest request);

}  // namespace millrace::broker
