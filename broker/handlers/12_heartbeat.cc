#include "broker/handlers/12_heartbeat.h"

#include "broker/handler_support/group_forwarding.h"

namespace millrace::broker {

void start_heartbeat(HandlerContext& context, Call call, kafka::HeartbeatRequest request) {
  forward_to_group_coordinator<kafka::HeartbeatResponse>(context, std::move(call),
                                                         std::move(request));
}

}  // namespace millrace::broker
