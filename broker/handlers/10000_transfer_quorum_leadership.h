#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/transfer_quorum_leadership.h"

namespace millrace::broker {

void start_transfer_quorum_leadership(HandlerContext& context, Call call,
                                      kafka::TransferQuorumLeadershipRequest request);

}  // namespace millrace::broker
