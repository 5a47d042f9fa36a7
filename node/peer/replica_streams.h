#pragma once

#include <absl/functional/any_invocable.h>

#include <compare>
#include <map>
#include <memory>

#include "node/peer/link.h"
#include "node/peer/peer_handshake.h"
#include "node/peer/server.h"

namespace millrace::node {

/// Each pair of nodes has two streams. On each, the node that opened it is the follower and the
/// other node is the leader.
struct ReplicaStreamId {
  NodeId node;             // the other node
  bool is_leader = false;  // whether that node is the leader on this stream

  friend auto operator<=>(const ReplicaStreamId&, const ReplicaStreamId&) = default;
};

/// No handler may block.
struct ReplicaStreamHandlers {
  /// The handshake is complete.
  absl::AnyInvocable<void(ReplicaStreamId)> connected;
  /// Receives the frames in order, one for each call of ReplicaStreams::read().
  absl::AnyInvocable<void(ReplicaStreamId, SharedBytes)> frame;
  /// The frame given to write() has been sent; write() may be called again.
  absl::AnyInvocable<void(ReplicaStreamId)> written;
  /// The stream has ended. Called once for every connected().
  absl::AnyInvocable<void(ReplicaStreamId)> lost;
};

/// The thread that encrypts a frame and hands it to the socket. Neither does that inside the gate,
/// so different streams are written in parallel.
enum class FrameSender {
  kCaller,  // the thread that runs the current task of the gate, once that task has ended
  kLoop,
};

/// A node of the cluster, as the metadata has it.
struct RegisteredNode {
  Endpoint address;
  IncarnationId incarnation;

  friend bool operator==(const RegisteredNode&, const RegisteredNode&) = default;
};

/// The replication streams between this node and every other node. Transfers bytes and verifies
/// which process is at the other end. See docs/formats/replication.md.
///
/// Owner: node/replication. All methods except stop() are called in tasks of gate(), and the
/// handlers run there too. These tasks run one at a time: on the loop given to
/// Peers::open_replica_streams(), or on the thread that dispatches them.
/// 1. One stream in use for each ReplicaStreamId: the newest.
/// 2. Both ends are processes that the metadata names: the streams of a replaced process are
///    closed.
/// 3. No frame is dropped while a stream lives; the frames in flight on a lost stream are lost.
class ReplicaStreams {
 public:
  ReplicaStreams(PeerContext context, PeerServer& server, ReplicaStreamHandlers handlers);
  ~ReplicaStreams() { stop(); }
  ReplicaStreams(const ReplicaStreams&) = delete;
  ReplicaStreams& operator=(const ReplicaStreams&) = delete;

  /// Idempotent. Any thread, but not from a handler, and not concurrently with another method.
  /// Afterwards no handler runs, and other nodes are rejected.
  void stop();

  /// Any thread.
  [[nodiscard]] LoopGate& gate() const { return *context_.gate; }

  /// Sets all other nodes: this node dials them and accepts their streams. Closes the streams of
  /// every process that is not among them.
  void set_nodes(std::map<NodeId, RegisteredNode> nodes);
  /// Reads one frame. The end of a stream may go unnoticed while no read is pending. Requires: the
  /// stream exists, and the frame of the previous call has arrived.
  void read(ReplicaStreamId id);
  /// Whether write() may be called: the stream exists and no write is pending.
  [[nodiscard]] bool can_write(ReplicaStreamId id) const;
  /// `sender` calls `make_frame` outside the gate.
  void write(ReplicaStreamId id, absl::AnyInvocable<BytesChain()> make_frame, FrameSender sender);
  /// Closes a stream whose other side violated the protocol, and logs one line.
  void close_stream(ReplicaStreamId id, std::string_view why);

 private:
  using LinePtr = std::shared_ptr<OpenStream>;

  [[nodiscard]] Status judge(const PeerIdentity& who) const;
  void reach(NodeId node, const RegisteredNode& where);
  void begin(ReplicaStreamId id, OpenStream stream);
  FrameStream::Events events_of(ReplicaStreamId id, const LinePtr& line);
  void end(ReplicaStreamId id);
  void lose(ReplicaStreamId id);

  PeerContext context_;
  PeerServer& server_;
  ReplicaStreamHandlers handlers_;
  StreamCloser close_stream_;
  PeerHandshake handshake_;
  std::map<NodeId, RegisteredNode> nodes_;
  std::map<NodeId, std::shared_ptr<Link>> links_;
  std::map<ReplicaStreamId, LinePtr> lines_;
  bool stopped_ = false;
};

}  // namespace millrace::node
