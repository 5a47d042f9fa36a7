#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/remove_raft_voter.h"

namespace millrace::broker {

void start_remove_raft_voter(HandlerContext& context, Call call,
                             kafka::RemoveRaftVoterRequest request);

}  // namespace millrace::broker
