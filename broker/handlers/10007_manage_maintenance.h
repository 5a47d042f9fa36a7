#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/manage_maintenance.h"

namespace millrace::broker {

void start_manage_maintenance(HandlerContext& context, Call call,
                              kafka::ManageMaintenanceRequest request);

}  // namespace millrace::broker
