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
/// Accepts at most kHandshakesMax connections per `timeout`, after which gRPC closes those that
/// have not authenticated. That bounds their number; further ones wait in the listen backlog.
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
