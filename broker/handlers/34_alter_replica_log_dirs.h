#pragma once

#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/alter_replica_log_dirs.h"

namespace millrace::broker {

/// A node has one log directory, so nothing moves: naming that directory for a local replica
/// succeeds.
void start_alter_replica_log_dirs(HandlerContext& context, Call call,
                                  kafka::AlterReplicaLogDirsRequest request);

}  // namespace millrace::broker
