#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/list_partition_reassignments.h"

namespace millrace::broker {

void start_list_partition_reassignments(HandlerContext& context, Call call,
                                        kafka::ListPartitionReassignmentsRequest request);

}  // namespace millrace::broker
