#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/add_partitions_to_txn.h"

namespace millrace::broker {

/// Adds either all of the request's partitions to the transaction, or none.
void start_add_partitions_to_txn(HandlerContext& context, Call call,
                                 kafka::AddPartitionsToTxnRequest request);

}  // namespace millrace::broker
