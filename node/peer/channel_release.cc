#include "node/peer/channel_release.h"

#include <grpcpp/channel.h>

#include "node/peer/completions.h"

namespace millrace::node {

void release_channel(const std::shared_ptr<grpc::Channel>& channel, grpc::CompletionQueue& queue,
                     const std::shared_ptr<LoopGate>& gate,
                     const std::shared_ptr<CallTracker>& calls) {
  constexpr milliseconds kGateCheckInterval{100};  // gRPC cannot cancel the wait
  if (!gate->is_open() || channel->GetState(false) != GRPC_CHANNEL_CONNECTING)
    return calls->leave();
  channel->NotifyOnStateChange(GRPC_CHANNEL_CONNECTING,
                               std::chrono::system_clock::now() + kGateCheckInterval, &queue,
                               completion_tag([channel, &queue, gate, calls](bool) {
                                 release_channel(channel, queue, gate, calls);
                               }));
}

}  // namespace millrace::node
