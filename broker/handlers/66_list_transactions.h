#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/list_transactions.h"

namespace millrace::broker {

void start_list_transactions(Desk& desk, Call call, kafka::ListTransactionsRequest request);

}  // namespace millrace::broker
