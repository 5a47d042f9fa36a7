#pragma once

#include <memory>

#include "base/random.h"
#include "node/peer/constants.h"
#include "node/peer/credentials.h"
#include "node/peer/frame_memory.h"
#include "node/peer/frame_stream.h"
#include "node/peer/handshake.h"
#include "node/peer/host_lookup.h"
#include "node/peer/peers.h"

namespace grpc {
class Channel;
class CompletionQueue;
}  // namespace grpc

namespace millrace::node {

/// Where a node is: its address as it is written, and the numeric ones that its host has now.
struct Route {
  Endpoint address;
  HostAddresses hosts;

  friend bool operator==(const Route&, const Route&) = default;
};

/// What those share that keep up connections on one loop. In tasks of `gate`, but for the book of
/// counters.
struct PeerContext {
  Loop& loop;
  std::shared_ptr<LoopGate> gate;
  HandshakeRules rules;
  Credentials credentials;
  std::shared_ptr<CounterBook> counters;
  std::shared_ptr<CallTracker> calls;
  Random random;
  /// For large frames, which would cost fresh pages otherwise. May be null.
  FrameMemory memory = nullptr;
  std::shared_ptr<HostLookup> hosts = nullptr;
  /// Of the PeerServer, for all calls. There once the node listens.
  grpc::CompletionQueue* queue = nullptr;
  PeerTimeouts timeouts{};

  /// Returns a new channel, which shares its connection with no other.
  [[nodiscard]] std::shared_ptr<grpc::Channel> open_channel(
      const Route& route, StreamKind kind = StreamKind::kQuorum) const;
};

}  // namespace millrace::node
