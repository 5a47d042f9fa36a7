#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_replica_log_dirs.h"

namespace millrace::broker {

/// A node has one log directory: a replica that shall be there is there.
void start_alter_replica_log_dirs(HandlerContext& context, Call call,
                                  kafka::AlterReplicaLogDirsRequest request);

}  // namespace millrace::broker
