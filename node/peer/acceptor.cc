#include "node/peer/acceptor.h"

#include <fmt/format.h>

namespace millrace::node {

void PeerAcceptor::on_admitted(OpenStream stream) {
  const auto incoming = std::make_shared<const OpenStream>(std::move(stream));
  const std::weak_ptr<const OpenStream> weak = incoming;
  incoming->stream->set_events({[this, weak](Result<Frame> frame, std::size_t bytes) {
                                  if (const auto from = weak.lock()) {
                                    on_frame(from, std::move(frame), bytes);
                                  }
                                },
                                [] {},
                                [this, weak](const std::string&) {
                                  if (const auto from = weak.lock()) on_closed(from);
                                }});
  const auto& identity = incoming->remote;
  const auto before = std::exchange(admitted_[identity.node], incoming);
  if (before) replace(*before, identity);
  admitted_exit_(identity.node);
  incoming->stream->read_next();
}

void PeerAcceptor::on_frame(const IncomingPtr& from, Result<Frame> frame, std::size_t bytes) {
  if (!frame) return close_stream_(*from->stream, from->remote.node, frame.error().message);
  if (auto* message = std::get_if<raft::Message>(&*frame)) {
    return on_message(from, std::move(*message), bytes);
  }
  const auto* status = std::get_if<PeerStatus>(&*frame);
  if (status == nullptr)
    return close_stream_(*from->stream, from->remote.node, "an unexpected frame");
  count_frame(from->remote.node, bytes);
  if (handlers_.status) handlers_.status(from->remote, *status);
  from->stream->read_next();
}

void PeerAcceptor::on_message(const IncomingPtr& from, raft::Message message, std::size_t bytes) {
  const NodeId node = from->remote.node;
  if (message.from.id != node || message.to.id != context_.rules.self.node) {
    return close_stream_(*from->stream, node,
                         fmt::format("node {} sent a message from node {} to node {}", node.value(),
                                     message.from.id.value(), message.to.id.value()));
  }
  count_frame(node, bytes);
  handlers_.message(std::move(message));
  from->stream->read_next();
}

void PeerAcceptor::count_frame(NodeId from, std::size_t bytes) {
  context_.counters->add(from, &PeerTraffic::messages_in);
  context_.counters->add(from, &PeerTraffic::bytes_in, bytes);
}

void PeerAcceptor::replace(const OpenStream& before, const PeerIdentity& now) {
  before.stream->detach();
  before.stream->close();
  const bool same = before.remote.incarnation == now.incarnation;
  if (!same && handlers_.lost) handlers_.lost(before.remote);
}

void PeerAcceptor::on_closed(const IncomingPtr& from) {
  admitted_.erase(from->remote.node);
  if (handlers_.lost) handlers_.lost(from->remote);
}

void PeerAcceptor::close() {
  handshake_.close();
  for (const auto& [node, each] : admitted_) {
    each->stream->detach();
    each->stream->close();
  }
  admitted_.clear();
}

const PeerIdentity* PeerAcceptor::identity_of(NodeId node) const {
  const auto found = admitted_.find(node);
  return found == admitted_.end() ? nullptr : &found->second->remote;
}

}  // namespace millrace::node
