#pragma once

#include <memory>

#include "node/peer/context.h"

namespace millrace::node {

/// Keeps `channel` until it has stopped connecting or the gate is closed, and then leaves `calls`.
/// gRPC 1.51 leaks the connection of a channel that is destroyed while it waits for the server's
/// HTTP/2 settings.
void release_channel(const std::shared_ptr<grpc::Channel>& channel, grpc::CompletionQueue& queue,
                     const std::shared_ptr<LoopGate>& gate,
                     const std::shared_ptr<CallTracker>& calls);

}  // namespace millrace::node
