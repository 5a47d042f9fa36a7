#include "node/peer/outgoing_stream.h"

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/byte_buffer.h>

#include "node/peer/byte_buffers.h"
#include "node/peer/channel_release.h"
#include "node/peer/completions.h"

namespace millrace::node {
namespace {

std::string reason_of(const grpc::Status& status) {
  if (status.ok()) return "the other side ended the stream";
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED)
    return "the other side runs a release that does not know this stream; upgrade it";
  return status.error_message();
}

/// A stream that this node dialled.
///
/// Reads and writes begin outside of completions, so a hold keeps the call until it is known to be
/// over: `over_` and the hold go together, and nothing begins afterwards.
class OutgoingStream final : public FrameStream,
                             public std::enable_shared_from_this<OutgoingStream> {
 public:
  OutgoingStream(std::shared_ptr<LoopGate> gate, StreamKind kind, FrameMemory memory)
      : FrameStream(std::move(gate), kind), memory_(std::move(memory)) {}

  void start(const std::shared_ptr<grpc::Channel>& channel, const char* method,
             const PeerContext& peers) {
    grpc::CompletionQueue& queue = *peers.queue;
    peers.calls->enter();
    pending_.on_none_left([this, self = shared_from_this(), channel, &queue, gate = peers.gate,
                           calls = peers.calls]() mutable {
      post_closed(std::move(self), reason_of(status_));
      release_channel(channel, queue, gate, calls);
    });
    pending_.hold();
    // The headers leave with the first frame, so StartCall has no completion to wait for.
    context_.set_initial_metadata_corked(true);
    call_ = grpc::GenericStub(channel).PrepareCall(&context_, method, &queue);
    call_->StartCall(nullptr);
    call_->ReadInitialMetadata(pending_.tag([](bool) {}));
    call_->Finish(&status_, pending_.tag([](bool) {}));
  }

  void write(BytesChain frame) override {
    const MutexLock lock(mutex_);
    if (!over_) call_->Write(to_buffer(std::move(frame)), write_tag());
  }

  void write_last(SharedBytes frame) override {
    const MutexLock lock(mutex_);
    if (!over_) call_->WriteLast(to_buffer(std::move(frame)), {}, write_tag());
  }

  void read_next() override {
    const MutexLock lock(mutex_);
    if (!over_) call_->Read(&incoming_, pending_.tag([this](bool ok) { on_read(ok); }));
  }

  void close() override {
    context_.TryCancel();
    end();
  }

  [[nodiscard]] std::vector<std::string> certificate_uris() const override {
    const auto proven = context_.auth_context();
    return proven ? uris_of(*proven) : std::vector<std::string>();
  }

 private:
  void* write_tag() {
    return pending_.tag([this](bool ok) { on_written(ok); });
  }

  void on_read(bool ok) {
    if (!ok) return end();
    auto bytes = to_bytes(incoming_, memory_);
    incoming_.Clear();
    post_read(shared_from_this(), std::move(bytes));
  }

  void on_written(bool ok) {
    // Cancelled too: gRPC tells of the end only when the frames that it has are read, and nobody
    // reads any more.
    if (!ok) return close();
    post_written(shared_from_this());
  }

  void end() {
    {
      const MutexLock lock(mutex_);
      if (std::exchange(over_, true)) return;
    }
    pending_.release();
  }

  const FrameMemory memory_;
  PendingOperations pending_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;
  grpc::Status status_;
  grpc::ByteBuffer incoming_;
  Mutex mutex_;
  bool over_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace

std::shared_ptr<FrameStream> open_stream(StreamKind kind, const Route& route,
                                         const PeerContext& context) {
  auto stream = std::make_shared<OutgoingStream>(context.gate, kind, context.memory);
  stream->start(context.open_channel(route, kind),
                kind == StreamKind::kQuorum ? kQuorumMethod : kReplicateMethod, context);
  return stream;
}

}  // namespace millrace::node
