#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/elect_leaders.h"

namespace millrace::broker {

void start_elect_leaders(HandlerContext& context, Call call, kafka::ElectLeadersRequest request);

}  // namespace millrace::broker
