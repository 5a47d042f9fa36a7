#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_partition_reassignments.h"

namespace millrace::broker {

void start_alter_partition_reassignments(HandlerContext& context, Call call,
                                         kafka::AlterPartitionReassignmentsRequest request);

}  // namespace millrace::broker
