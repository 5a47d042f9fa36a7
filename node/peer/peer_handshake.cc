#include "node/peer/peer_handshake.h"

#include "node/loops/system_clock.h"
#include "node/peer/constants.h"

namespace millrace::node {

void StreamCloser::operator()(FrameStream& stream, std::optional<NodeId> node,
                              std::string_view why) {
  context_.counters->add(&PeerCounters::malformed);
  if (lines_.allow(SystemClock().now())) {
    log_warn("ended a connection of another node",
             {{"node", node ? to_string(*node) : "?"}, {"reason", why}, lines_.take_suppressed()});
  }
  stream.close();
}

struct PeerHandshake::Caller {
  Caller(std::shared_ptr<FrameStream> stream, PeerContext& context)
      : stream(std::move(stream)), handshake(context.loop, context.gate) {}

  std::shared_ptr<FrameStream> stream;
  LoopTimer handshake;
};

void PeerHandshake::on_stream(std::shared_ptr<FrameStream> stream, std::size_t others) {
  if (callers_.size() + others >= kIncomingStreamsMax) {
    context_.counters->add(&PeerCounters::refused_here);
    stream->detach();
    return stream->close();
  }
  auto caller = std::make_shared<Caller>(std::move(stream), context_);
  callers_.push_back(caller);
  const std::weak_ptr<Caller> weak = caller;
  caller->stream->set_events({[this, weak](const Result<Frame>& frame, std::size_t) {
                                if (const auto from = weak.lock()) on_frame(from, frame);
                              },
                              [] {},
                              [this, weak](const std::string&) {
                                if (const auto from = weak.lock()) drop(from);
                              }});
  caller->handshake.start(context_.timeouts.connection, [this, weak] {
    if (const auto late = weak.lock())
      close_stream_(*late->stream, std::nullopt, "no Hello in time");
  });
  caller->stream->read_next();
}

void PeerHandshake::on_frame(const CallerPtr& from, const Result<Frame>& frame) {
  if (!frame) return close_stream_(*from->stream, std::nullopt, frame.error().message);
  const auto* hello = std::get_if<PeerHello>(&*frame);
  if (hello == nullptr) return close_stream_(*from->stream, std::nullopt, "an unexpected frame");
  on_hello(from, *hello);
}

Status PeerHandshake::judge(const CallerPtr& from, const PeerHello& hello) {
  RETURN_IF_ERROR(
      check_hello(context_.rules, hello, from->stream->certificate_uris(), std::nullopt));
  if (hello.identity.node == context_.rules.self.node) return {};
  return events_.admit(hello.identity);
}

void PeerHandshake::on_hello(const CallerPtr& from, const PeerHello& hello) {
  from->handshake.cancel();
  const auto answer = encode(Frame(hello_of(context_.rules)));
  if (const auto ok = judge(from, hello); !ok) {
    if (ok.error().code != ErrorCode::kAlreadyExists) return refuse(from, ok.error().message);
    // A second process has this node's id. It learns that from our Hello, and has to exit.
    context_.counters->add(&PeerCounters::refused_here);
    from->stream->write_last(answer);
    return drop(from);
  }
  if (hello.identity.node == context_.rules.self.node) {
    // This node has dialled itself at a bootstrap address. Our Hello reveals that and ends the
    // stream.
    from->stream->write_last(answer);
    return drop(from);
  }
  from->stream->write(answer);
  context_.counters->add(hello.identity.node, &PeerTraffic::connections_in);
  std::erase(callers_, from);
  events_.admitted({hello.identity, from->stream, true});
}

void PeerHandshake::refuse(const CallerPtr& from, std::string sentence) {
  context_.counters->add(&PeerCounters::refused_here);
  from->stream->write_last(encode(Frame(Refusal{std::move(sentence)})));
  drop(from);
}

void PeerHandshake::drop(const CallerPtr& from) {
  from->handshake.cancel();
  from->stream->detach();
  std::erase(callers_, from);
}

void PeerHandshake::close() {
  for (const auto& each : callers_) {
    each->handshake.cancel();
    each->stream->detach();
    each->stream->close();
  }
  callers_.clear();
}

}  // namespace millrace::node
