#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/add_offsets_to_txn.h"

namespace millrace::broker {

void start_add_offsets_to_txn(Desk& desk, Call call, kafka::AddOffsetsToTxnRequest request);

}  // namespace millrace::broker
