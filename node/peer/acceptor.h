#pragma once

#include <absl/functional/any_invocable.h>

#include <map>

#include "node/peer/peer_handshake.h"
#include "node/peer/peers.h"

namespace millrace::node {

/// The streams of the quorum that other nodes dialled: hands on what they send.
///
/// Owner: Peers. On the loop.
/// 1. At most one admitted stream per node: the newest.
class PeerAcceptor {
 public:
  using OnAdmitted = absl::AnyInvocable<void(NodeId node)>;

  /// `admitted` is called for every stream that is.
  PeerAcceptor(PeerContext& context, Peers::Handlers& handlers, OnAdmitted admitted)
      : context_(context),
        handlers_(handlers),
        admitted_exit_(std::move(admitted)),
        close_stream_(context),
        handshake_(context, close_stream_,
                   {[this](const PeerIdentity& who) { return handlers_.admit(who); },
                    [this](OpenStream stream) { on_admitted(std::move(stream)); }}) {}
  ~PeerAcceptor() { close(); }

  void on_stream(std::shared_ptr<FrameStream> stream) {
    handshake_.on_stream(std::move(stream), admitted_.size());
  }
  /// Ends every stream; lost() is not called.
  void close();

  /// Who has an admitted stream to us; null when `node` has none. Valid until the next event.
  [[nodiscard]] const PeerIdentity* identity_of(NodeId node) const;

 private:
  using IncomingPtr = std::shared_ptr<const OpenStream>;

  void on_admitted(OpenStream stream);
  void on_frame(const IncomingPtr& from, Result<Frame> frame, std::size_t bytes);
  void on_message(const IncomingPtr& from, raft::Message message, std::size_t bytes);
  void count_frame(NodeId from, std::size_t bytes);
  void on_closed(const IncomingPtr& from);
  void replace(const OpenStream& before, const PeerIdentity& now);

  PeerContext& context_;
  Peers::Handlers& handlers_;
  OnAdmitted admitted_exit_;
  StreamCloser close_stream_;
  PeerHandshake handshake_;
  std::map<NodeId, IncomingPtr> admitted_;
};

}  // namespace millrace::node
