#include "node/peer/server.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include "node/peer/byte_buffers.h"
#include "node/peer/grpc_settings.h"
#include "node/peer/incoming_call.h"
#include "node/peer/incoming_calls.h"
#include "node/peer/intake.h"

namespace millrace::node {
namespace {

/// The service Peer of proto/peer.proto, as raw calls: bytes are decoded by convert.cc, which knows
/// our limits and errors.
class Service {
 public:
  Service(const std::shared_ptr<LoopGate>& gate, PeerServer::Events events)
      : quorum_(std::make_shared<StreamSink>(StreamSink{gate, std::move(events.stream)})),
        questions_(std::make_shared<QuestionSink>(QuestionSink{gate, std::move(events.question)})) {
  }

  void register_with(grpc::ServerBuilder& builder) { builder.RegisterAsyncGenericService(&calls_); }

  /// Takes calls until the server stops.
  void serve(grpc::ServerCompletionQueue& queue) {
    tracker_.enter();
    IncomingCall::request(
        calls_, queue,
        [this, &queue](std::shared_ptr<IncomingCall> call) {
          if (!call) return;
          serve(queue);
          route(std::move(call));
        },
        [this] { tracker_.leave(); });
  }

  /// Requires: the server is shut down.
  void wait_for_calls() { tracker_.wait_for_none(); }

  void set_replication(std::shared_ptr<StreamSink> to) {
    const MutexLock lock(mutex_);
    replication_ = std::move(to);
  }

 private:
  void route(std::shared_ptr<IncomingCall> call) {
    const std::string& method = call->method();
    if (method == kAskMethod) return accept_question(questions_, call);
    if (method == kQuorumMethod)
      return accept_stream(StreamKind::kQuorum, quorum_, std::move(call));
    if (method != kReplicateMethod) return call->finish({grpc::StatusCode::UNIMPLEMENTED, ""});
    if (const auto to = replication())
      return accept_stream(StreamKind::kReplication, to, std::move(call));
    call->finish({grpc::StatusCode::UNAVAILABLE, "the node has not loaded its partitions yet"});
  }

  std::shared_ptr<StreamSink> replication() {
    const MutexLock lock(mutex_);
    return replication_;
  }

  grpc::AsyncGenericService calls_;
  CallTracker tracker_;
  const std::shared_ptr<StreamSink> quorum_;
  const std::shared_ptr<QuestionSink> questions_;
  Mutex mutex_;
  std::shared_ptr<StreamSink> replication_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace

struct PeerServer::Impl {
  std::unique_ptr<Service> service;
  std::unique_ptr<CompletionThreads> threads;  // outlive the server, as gRPC demands of its queue
  /// Hands connections to the server. Harmless after the server's end: it closes them.
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> connections;
  std::unique_ptr<grpc::Server> server;
  std::unique_ptr<Intake> intake;
  std::uint16_t port = 0;
};

Result<std::unique_ptr<PeerServer>> PeerServer::start(
    Loop& loop, const Endpoint& bind, const std::shared_ptr<grpc::ServerCredentials>& credentials,
    std::shared_ptr<LoopGate> gate, std::size_t threads,
    std::chrono::milliseconds connection_timeout, Events events) {
  ASSIGN_OR_RETURN(auto socket, ListeningSocket::open(bind));
  RETURN_IF_ERROR(socket.listen());
  auto impl = std::make_unique<Impl>();
  impl->port = socket.local().port;
  impl->service = std::make_unique<Service>(gate, std::move(events));
  grpc::ServerBuilder builder;
  apply_settings(builder, connection_timeout);
  using Kind = grpc::ServerBuilder::experimental_type::ExternalConnectionType;
  impl->connections =
      builder.experimental().AddExternalConnectionAcceptor(Kind::FROM_FD, credentials);
  impl->service->register_with(builder);
  auto queue = builder.AddCompletionQueue();
  auto& of_server = *queue;
  impl->server = builder.BuildAndStart();
  impl->threads = std::make_unique<CompletionThreads>(std::move(queue), threads);
  if (!impl->server) return fail(ErrorCode::kIo, "gRPC did not start; its log says why");
  impl->service->serve(of_server);
  impl->intake = std::make_unique<Intake>(
      loop, std::move(gate), std::move(socket), connection_timeout,
      [to = impl->connections.get()](int descriptor) {
        grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
        connection.fd = descriptor;
        to->HandleNewConnection(&connection);
      });
  return std::unique_ptr<PeerServer>(new PeerServer(std::move(impl)));
}

PeerServer::PeerServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

PeerServer::~PeerServer() {
  stop();
}

void PeerServer::stop() {
  impl_->intake->stop();
  impl_->server->Shutdown(std::chrono::system_clock::now());
  impl_->service->wait_for_calls();
}

void PeerServer::set_replication(std::shared_ptr<StreamSink> to) {
  impl_->service->set_replication(std::move(to));
}

grpc::CompletionQueue& PeerServer::queue() const {
  return impl_->threads->queue();
}

std::uint16_t PeerServer::port() const {
  return impl_->port;
}

}  // namespace millrace::node
