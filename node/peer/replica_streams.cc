#include "node/peer/replica_streams.h"

#include <fmt/format.h>

#include "base/check.h"
#include "node/peer/completions.h"

namespace millrace::node {

ReplicaStreams::ReplicaStreams(PeerContext context, PeerServer& server,
                               ReplicaStreamHandlers handlers)
    : context_(std::move(context)),
      server_(server),
      handlers_(std::move(handlers)),
      close_stream_(context_),
      handshake_(context_, close_stream_,
                 {[this](const PeerIdentity& who) { return judge(who); },
                  [this](OpenStream stream) {
                    const auto node = stream.remote.node;
                    begin({node, false}, std::move(stream));
                    // The other node is up, so this node dials it without further delay.
                    if (const auto link = links_.find(node); link != links_.end())
                      link->second->hurry();
                  }}) {
  server_.set_replication(std::make_shared<StreamSink>(
      StreamSink{context_.gate, [this](std::shared_ptr<FrameStream> stream) {
                   handshake_.on_stream(std::move(stream), lines_.size());
                 }}));
}

void ReplicaStreams::stop() {
  if (std::exchange(stopped_, true)) return;
  server_.set_replication(nullptr);
  context_.gate->close();
  context_.hosts->close();
  handshake_.close();
  for (const auto& [node, link] : links_) link->close();
  for (const auto& [id, line] : lines_) {
    line->stream->detach();
    line->stream->close();
  }
  links_.clear();
  lines_.clear();
  context_.calls->wait_for_none();
}

/// The metadata may reach the two nodes at different times; a rejected node dials again.
Status ReplicaStreams::judge(const PeerIdentity& who) const {
  const auto known = nodes_.find(who.node);
  if (known != nodes_.end() && known->second.incarnation == who.incarnation) return {};
  return fail(ErrorCode::kWouldBlock,
              fmt::format("node {} does not find this process of node {} in the cluster's metadata",
                          context_.rules.self.node.value(), who.node.value()));
}

void ReplicaStreams::set_nodes(std::map<NodeId, RegisteredNode> nodes) {
  nodes_ = std::move(nodes);
  nodes_.erase(context_.rules.self.node);
  std::vector<ReplicaStreamId> gone;
  for (const auto& [id, line] : lines_) {
    if (!judge(line->remote)) gone.push_back(id);
  }
  for (const auto& id : gone) lose(id);
  std::erase_if(links_, [this](const auto& each) {
    const auto& [node, link] = each;
    const auto known = nodes_.find(node);
    if (known != nodes_.end() && known->second.address == link->address()) return false;
    link->close();
    end({node, true});
    return true;
  });
  for (const auto& [node, where] : nodes_) reach(node, where);
}

void ReplicaStreams::reach(NodeId node, const RegisteredNode& where) {
  auto& link = links_[node];
  if (link) return link->hurry();
  link = std::make_shared<Link>(
      context_, where.address, node,
      Link::Events{.connected =
                       [this](Link& link) {
                         const auto id = ReplicaStreamId{link.remote()->node, true};
                         begin(id, link.hand_over());
                       },
                   .disconnected = nullptr,
                   .refused = nullptr,
                   .admit = [this](const PeerIdentity& who) { return judge(who); }},
      StreamKind::kReplication);
  link->dial();
}

void ReplicaStreams::begin(ReplicaStreamId id, OpenStream stream) {
  end(id);
  const auto line = std::make_shared<OpenStream>(std::move(stream));
  line->stream->set_events(events_of(id, line));
  lines_[id] = line;
  if (id.is_leader) context_.counters->add(id.node, &PeerTraffic::connections_out);
  handlers_.connected(id);
}

FrameStream::Events ReplicaStreams::events_of(ReplicaStreamId id, const LinePtr& line) {
  const std::weak_ptr<OpenStream> weak = line;
  return {[](const Result<Frame>&, std::size_t) {},  // no such frame follows the Hello
          [this, id, weak] {
            if (const auto self = weak.lock()) {
              self->is_writing = false;
              handlers_.written(id);
            }
          },
          [this, id, weak](const std::string&) {
            if (!weak.expired()) lose(id);
          },
          [this, id](SharedBytes frame) { handlers_.frame(id, std::move(frame)); }};
}

/// Does nothing if there is no such stream.
void ReplicaStreams::end(ReplicaStreamId id) {
  const auto found = lines_.find(id);
  if (found == lines_.end()) return;
  const auto line = found->second;
  lines_.erase(found);
  line->stream->detach();
  line->stream->close();
  handlers_.lost(id);
}

void ReplicaStreams::lose(ReplicaStreamId id) {
  end(id);
  if (id.is_leader) links_.at(id.node)->dial_later();
}

void ReplicaStreams::read(ReplicaStreamId id) {
  // Outside the gate, because starting a read waits for a write on the same stream.
  gate().after_task([stream = lines_.at(id)->stream] { stream->read_next(); });
}

bool ReplicaStreams::can_write(ReplicaStreamId id) const {
  const auto line = lines_.find(id);
  return line != lines_.end() && !line->second->is_writing;
}

void ReplicaStreams::write(ReplicaStreamId id, absl::AnyInvocable<BytesChain()> make_frame,
                           FrameSender sender) {
  CHECK(can_write(id));
  const auto& line = lines_.at(id);
  line->is_writing = true;
  Task send = [stream = line->stream, make_frame = std::move(make_frame),
               completion = InlineCompletion(*context_.queue)]() mutable {
    completion.run([&] { stream->write(make_frame()); });
  };
  if (sender == FrameSender::kLoop) return context_.loop.post(std::move(send));
  gate().after_task(std::move(send));
}

void ReplicaStreams::close_stream(ReplicaStreamId id, std::string_view why) {
  if (const auto line = lines_.find(id); line != lines_.end()) {
    const auto stream = line->second->stream;
    lose(id);
    close_stream_(*stream, id.node, why);
  }
}

}  // namespace millrace::node
