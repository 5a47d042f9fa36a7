#include "node/peer/incoming_call.h"

#include <grpcpp/generic/async_generic_service.h>

#include "node/peer/byte_buffers.h"

namespace millrace::node {

struct IncomingCall::Grpc {
  grpc::GenericServerContext context;
  grpc::GenericServerAsyncReaderWriter stream{&context};
};

IncomingCall::IncomingCall() : grpc_(std::make_unique<Grpc>()) {}
IncomingCall::~IncomingCall() = default;

const std::string& IncomingCall::method() const {
  return grpc_->context.method();
}

void IncomingCall::request(grpc::AsyncGenericService& service, grpc::ServerCompletionQueue& queue,
                           OnCall arrived, Task released) {
  const auto call = std::make_shared<IncomingCall>();
  auto& pending = call->pending_;
  pending.on_none_left([kept = call, released = std::move(released)]() mutable {
    if (auto ended = std::exchange(kept->ended_, nullptr)) std::move(ended)();
    kept = nullptr;
    std::move(released)();
  });
  void* const over = pending.tag([self = call.get()](bool) { self->on_over(); });
  call->grpc_->context.AsyncNotifyWhenDone(over);
  auto on_request = [weak = std::weak_ptr(call), over,
                     arrived = std::move(arrived)](bool ok) mutable {
    if (ok) return std::move(arrived)(weak.lock());
    discard_tag(over);  // gRPC returns it only for a call that began
    weak.lock()->pending_.release();
    std::move(arrived)(nullptr);
  };
  service.RequestCall(&call->grpc_->context, &call->grpc_->stream, &queue, &queue,
                      pending.tag(std::move(on_request)));
}

std::vector<std::string> IncomingCall::certificate_uris() const {
  const auto proven = grpc_->context.auth_context();
  return proven ? uris_of(*proven) : std::vector<std::string>();
}

void IncomingCall::read(grpc::ByteBuffer* into, Completion completion) {
  const MutexLock lock(mutex_);
  if (!over_) grpc_->stream.Read(into, pending_.tag(std::move(completion)));
}

void IncomingCall::write(const grpc::ByteBuffer& message, Completion completion) {
  const MutexLock lock(mutex_);
  if (!over_) grpc_->stream.Write(message, pending_.tag(std::move(completion)));
}

void IncomingCall::write_last(const grpc::ByteBuffer& message) {
  const MutexLock lock(mutex_);
  if (!std::exchange(over_, true))
    grpc_->stream.WriteAndFinish(message, {}, grpc::Status::OK, pending_.tag([](bool) {}));
}

void IncomingCall::finish(const grpc::Status& status) {
  const MutexLock lock(mutex_);
  if (!std::exchange(over_, true)) grpc_->stream.Finish(status, pending_.tag([](bool) {}));
}

void IncomingCall::on_over() {
  const MutexLock lock(mutex_);
  over_ = true;
}

}  // namespace millrace::node
