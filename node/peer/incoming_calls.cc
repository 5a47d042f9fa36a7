#include "node/peer/incoming_calls.h"

#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/status.h>

#include "node/peer/byte_buffers.h"
#include "node/peer/incoming_call.h"

namespace millrace::node {
namespace {

/// A stream that another node dialled. The end of its call keeps it alive for the completions.
class IncomingStream final : public FrameStream,
                             public std::enable_shared_from_this<IncomingStream> {
 public:
  IncomingStream(std::shared_ptr<LoopGate> gate, StreamKind kind,
                 std::shared_ptr<IncomingCall> call)
      : FrameStream(std::move(gate), kind),
        call_(std::move(call)),
        uris_(call_->certificate_uris()) {}

  void keep_until_done() {
    call_->on_end([this, self = shared_from_this()]() mutable {
      post_closed(std::move(self), "the other side ended the stream");
    });
  }

  void write(BytesChain frame) override {
    call_->write(to_buffer(std::move(frame)), [this](bool ok) {
      if (!ok) return close();
      post_written(shared_from_this());
    });
  }

  void write_last(SharedBytes frame) override { call_->write_last(to_buffer(std::move(frame))); }

  void read_next() override {
    call_->read(&incoming_, [this](bool ok) {
      if (!ok) return close();
      auto bytes = to_bytes(incoming_);
      incoming_.Clear();
      post_read(shared_from_this(), std::move(bytes));
    });
  }

  void close() override {
    call_->finish({grpc::StatusCode::ABORTED, "this node ended the stream"});
  }

  [[nodiscard]] std::vector<std::string> certificate_uris() const override { return uris_; }

 private:
  const std::shared_ptr<IncomingCall> call_;
  const std::vector<std::string> uris_;
  grpc::ByteBuffer incoming_;
};

/// Travels with the question; says what became of it even when it is dropped.
class Ticket {
 public:
  explicit Ticket(std::shared_ptr<IncomingCall> call) : call_(std::move(call)) {}
  Ticket(Ticket&& other) noexcept = default;
  Ticket& operator=(Ticket&&) = delete;
  ~Ticket() {
    if (call_) {
      answer(
          fail(ErrorCode::kReplicaNotAvailable, "the node stopped before it answered; try again"));
    }
  }
  void answer(Result<SharedBytes> outcome) {
    if (const auto call = std::exchange(call_, nullptr))
      call->write_last(to_buffer(encode(Reply{std::move(outcome)})));
  }

 private:
  std::shared_ptr<IncomingCall> call_;
};

void pass_on(const std::shared_ptr<QuestionSink>& to, const std::shared_ptr<IncomingCall>& call,
             const grpc::ByteBuffer& request) {
  Ticket ticket(call);
  auto question = decode_question(to_bytes(request).view());
  if (!question) return ticket.answer(fail(question.error()));
  to->gate->post([to, question = std::move(*question), uris = call->certificate_uris(),
                  ticket = std::move(ticket)]() mutable {
    to->question(std::move(question), std::move(uris),
                 [ticket = std::move(ticket)](Result<SharedBytes> outcome) mutable {
                   ticket.answer(std::move(outcome));
                 });
  });
}

}  // namespace

void accept_stream(StreamKind kind, const std::shared_ptr<StreamSink>& to,
                   std::shared_ptr<IncomingCall> call) {
  auto stream = std::make_shared<IncomingStream>(to->gate, kind, std::move(call));
  stream->keep_until_done();
  to->gate->post([to, stream = std::move(stream)]() mutable { to->stream(std::move(stream)); });
}

void accept_question(const std::shared_ptr<QuestionSink>& to,
                     const std::shared_ptr<IncomingCall>& call) {
  auto request = std::make_unique<grpc::ByteBuffer>();
  auto* const into = request.get();
  call->read(into, [to, weak = std::weak_ptr(call), request = std::move(request)](bool ok) {
    if (ok) return pass_on(to, weak.lock(), *request);
    weak.lock()->finish({grpc::StatusCode::INTERNAL, "the call has no request"});
  });
}

}  // namespace millrace::node
