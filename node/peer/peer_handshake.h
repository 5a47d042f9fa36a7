#pragma once

#include <absl/functional/any_invocable.h>

#include <vector>

#include "node/log/log.h"
#include "node/peer/context.h"

namespace millrace::node {

/// Closes the streams of nodes that violated the protocol, and logs that at a limited rate.
///
/// Used in tasks of the gate. The stream then reports that it is closed, just as if the other node
/// had closed it.
class StreamCloser {
 public:
  explicit StreamCloser(PeerContext& context) : context_(context) {}
  void operator()(FrameStream& stream, std::optional<NodeId> node, std::string_view why);

 private:
  PeerContext& context_;
  LineLimit lines_{3, std::chrono::seconds(10)};
};

/// Holds the streams that other nodes have opened until both sides have sent their Hello.
///
/// Owner: the object that receives the admitted streams. Used in tasks of the gate.
class PeerHandshake {
 public:
  struct Events {
    /// Called for a node that passed every check of this layer. An error rejects the node; its
    /// message is one sentence, which the node receives.
    absl::AnyInvocable<Status(const PeerIdentity&)> admit;
    /// Receives the admitted stream. Must set the stream's events and continue reading.
    absl::AnyInvocable<void(OpenStream)> admitted;
  };

  PeerHandshake(PeerContext& context, StreamCloser& close_stream, Events events)
      : context_(context), close_stream_(close_stream), events_(std::move(events)) {}
  ~PeerHandshake() { close(); }

  /// `others` is the number of streams that the owner already has; see kIncomingStreamsMax.
  void on_stream(std::shared_ptr<FrameStream> stream, std::size_t others);
  void close();

 private:
  struct Caller;
  using CallerPtr = std::shared_ptr<Caller>;

  void on_frame(const CallerPtr& from, const Result<Frame>& frame);
  void on_hello(const CallerPtr& from, const PeerHello& hello);
  [[nodiscard]] Status judge(const CallerPtr& from, const PeerHello& hello);
  void refuse(const CallerPtr& from, std::string sentence);
  void drop(const CallerPtr& from);

  PeerContext& context_;
  StreamCloser& close_stream_;
  Events events_;
  std::vector<CallerPtr> callers_;
};

}  // namespace millrace::node
