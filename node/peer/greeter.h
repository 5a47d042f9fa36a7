#pragma once

#include <absl/functional/any_invocable.h>

#include <vector>

#include "node/log/log.h"
#include "node/peer/context.h"

namespace millrace::node {

/// Ends streams of other nodes that broke a rule, and says so, but not without end.
///
/// In tasks of the gate. Their end is the same whoever began it: the stream tells that it is
/// closed.
class HangUp {
 public:
  explicit HangUp(PeerContext& context) : context_(context) {}
  void operator()(FrameStream& stream, std::optional<NodeId> node, std::string_view why);

 private:
  PeerContext& context_;
  LineLimit lines_{3, std::chrono::seconds(10)};
};

/// The streams that other nodes dialled, until both halves of the handshake are said.
///
/// Owner: whoever the streams are for. In tasks of the gate.
class Greeter {
 public:
  struct Events {
    /// Of a node that passed every check of this layer; one sentence refuses it.
    absl::AnyInvocable<Status(const PeerIdentity&)> admit;
    /// Has to set the stream's events and to read on.
    absl::AnyInvocable<void(OpenStream)> admitted;
  };

  Greeter(PeerContext& context, HangUp& hang_up, Events events)
      : context_(context), hang_up_(hang_up), events_(std::move(events)) {}
  ~Greeter() { close(); }

  /// `others` are streams that the owner has already; see kIncomingStreamsMax.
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
  HangUp& hang_up_;
  Events events_;
  std::vector<CallerPtr> callers_;
};

}  // namespace millrace::node
