#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/add_raft_voter.h"

namespace millrace::broker {

void start_add_raft_voter(HandlerContext& context, Call call, kafka::AddRaftVoterRequest request);

}  // namespace millrace::broker
