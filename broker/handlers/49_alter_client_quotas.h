#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_client_quotas.h"

namespace millrace::broker {

void start_alter_client_quotas(HandlerContext& context, Call call,
                               kafka::AlterClientQuotasRequest request);

}  // namespace millrace::broker
