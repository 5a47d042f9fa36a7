#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/txn_offset_commit.h"

namespace millrace::broker {

void start_txn_offset_commit(Desk& desk, Call call, kafka::TxnOffsetCommitRequest request);

}  // namespace millrace::broker
