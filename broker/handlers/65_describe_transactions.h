#pragma once

#include "broker/handlers/desk.h"
#include "proto/kafka/messages/describe_transactions.h"

namespace millrace::broker {

void start_describe_transactions(Desk& desk, Call call, kafka::DescribeTransactionsRequest request);

}  // namespace millrace::broker
