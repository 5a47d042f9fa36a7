#pragma once

#include <absl/functional/any_invocable.h>

#include <chrono>
#include <memory>

#include "node/net/endpoint.h"
#include "node/peer/loop_gate.h"

namespace millrace::node {

/// Accepts the connections of other nodes for gRPC, whose own listener never accepts again once the
/// process was out of descriptors.
///
/// At most kHandshakesMax come in within `timeout`, after which gRPC has ended whoever did
/// not prove who it is. So strangers hold so many at most; the others wait in the system's queue.
///
/// Owner: PeerServer. On the loop, stop() aside.
class Intake {
 public:
  using OnConnection = absl::AnyInvocable<void(int descriptor)>;

  Intake(Loop& loop, std::shared_ptr<LoopGate> gate, ListeningSocket socket,
         std::chrono::milliseconds timeout, OnConnection taken);
  ~Intake();

  /// Frees the port. Idempotent. Requires: on the loop, or the gate is closed.
  void stop();

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace millrace::node
