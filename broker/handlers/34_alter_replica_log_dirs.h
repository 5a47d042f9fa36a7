#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_replica_log_dirs.h"

namespace millrace::broker {

/// Never moves a replica, because a node has only one log directory. The request succeeds for a
/// replica on this node if the destination is that directory.
void start_alter_replica_log_dirs(HandlerContext& context, Call call,
                                  kafka::AlterReplicaLogDirsRequest request);

}  // namespace millrace::broker
