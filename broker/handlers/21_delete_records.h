#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/delete_records.h"

namespace millrace::broker {

void start_delete_records(HandlerContext& context, Call call, kafka::DeleteRecordsRequest request);

}  // namespace millrace::broker
