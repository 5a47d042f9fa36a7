#pragma once

#include <absl/functional/any_invocable.h>

#include <chrono>
#include <memory>

#include "node/peer/frame_stream.h"

namespace grpc {
class CompletionQueue;
class ServerCredentials;
}  // namespace grpc

namespace millrace::node {

/// Who hears of new streams of one kind, on the loop of the gate.
struct StreamSink {
  std::shared_ptr<LoopGate> gate;
  absl::AnyInvocable<void(std::shared_ptr<FrameStream>)> stream;
};

/// The port that other nodes dial. Turns gRPC's calls into streams and questions on the loop.
///
/// Owner: Peers.
class PeerServer {
 public:
  /// Tells the asker; once, from any thread. One that is dropped tells kReplicaNotAvailable.
  using Answer = absl::AnyInvocable<void(Result<SharedBytes>) &&>;
  using OnQuestion =
      absl::AnyInvocable<void(Question, std::vector<std::string> certificate_uris, Answer)>;
  struct Events {
    absl::AnyInvocable<void(std::shared_ptr<FrameStream>)> stream;  // of the quorum
    OnQuestion question;
  };

  /// `events` run on the loop. Errors: as ListeningSocket::open.
  static Result<std::unique_ptr<PeerServer>> start(
      Loop& loop, const Endpoint& bind, const std::shared_ptr<grpc::ServerCredentials>& credentials,
      std::shared_ptr<LoopGate> gate, std::size_t threads,
      std::chrono::milliseconds connection_timeout, Events events);
  ~PeerServer();

  /// Who takes streams of replication from now on. Null: they are turned away, as at first. Any
  /// thread.
  void set_replication(std::shared_ptr<StreamSink> to);

  /// Cuts every call and frees the port. Idempotent.
  void stop();
  /// Also for the calls that this node begins. All of them have to end before this object does.
  [[nodiscard]] grpc::CompletionQueue& queue() const;
  [[nodiscard]] std::uint16_t port() const;

 private:
  struct Impl;
  explicit PeerServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace millrace::node
