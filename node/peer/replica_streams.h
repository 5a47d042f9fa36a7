#pragma once

#include <absl/functional/any_invocable.h>

#include <compare>
#include <map>
#include <memory>

#include "node/peer/greeter.h"
#include "node/peer/link.h"
#include "node/peer/server.h"

namespace millrace::node {

/// Two nodes have two streams: on each, one of them is the follower, which opened it, and the other
/// leads.
struct ReplicaStreamId {
  NodeId node;             // the other one
  bool is_leader = false;  // whether it leads on this stream

  friend auto operator<=>(const ReplicaStreamId&, const ReplicaStreamId&) = default;
};

/// None may wait.
struct ReplicaStreamHandlers {
  /// Both Hellos are said. Nothing is read before ReplicaStreams::read().
  absl::AnyInvocable<void(ReplicaStreamId)> connected;
  /// In order. The next one is read when this returns.
  absl::AnyInvocable<void(ReplicaStreamId, SharedBytes)> frame;
  /// The frame given to write() has left: there may be another.
  absl::AnyInvocable<void(ReplicaStreamId)> written;
  /// For every connected().
  absl::AnyInvocable<void(ReplicaStreamId)> lost;
};

/// A node of the cluster, as the metadata has it.
struct RegisteredNode {
  Endpoint address;
  IncarnationId incarnation;

  friend bool operator==(const RegisteredNode&, const RegisteredNode&) = default;
};

/// The streams that replicate partitions, between this node and every other. Moves bytes and knows
/// who is at the other end. The streams: docs/formats/replication.md.
///
/// Owner: node/replication. Used in tasks of gate(), but for stop(); so are the handlers run. Those
/// run one at a time: on the loop given to Peers::open_replica_streams(), or where they are
/// dispatched.
/// 1. One stream in use for each ReplicaStreamId: the newest.
/// 2. Both ends are processes that the metadata names: one that was replaced is not heard any more.
/// 3. Nothing is dropped while a stream lives, and what was under way on a lost one is lost.
class ReplicaStreams {
 public:
  ReplicaStreams(PeerContext context, PeerServer& server, ReplicaStreamHandlers handlers);
  ~ReplicaStreams() { stop(); }
  ReplicaStreams(const ReplicaStreams&) = delete;
  ReplicaStreams& operator=(const ReplicaStreams&) = delete;

  /// Idempotent, on any thread but not in a handler; no other call may be under way on another one.
  /// Afterwards no handler runs, and others are turned away.
  void stop();

  /// Any thread.
  [[nodiscard]] LoopGate& gate() const { return *context_.gate; }

  /// All the others: they are dialled, and may dial. Ends the streams of every other process.
  void set_nodes(std::map<NodeId, RegisteredNode> nodes);
  /// Begins to read. Requires: connected() was called for the stream, and nothing since.
  void read(ReplicaStreamId id);
  /// Whether write() may be called: the stream is there, and nothing is on its way out.
  [[nodiscard]] bool can_write(ReplicaStreamId id) const;
  void write(ReplicaStreamId id, BytesChain frame);
  /// Ends a stream whose other side broke a rule, with one line in the log.
  void hang_up(ReplicaStreamId id, std::string_view why);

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
  HangUp hang_up_;
  Greeter greeter_;
  std::map<NodeId, RegisteredNode> nodes_;
  std::map<NodeId, std::shared_ptr<Link>> links_;
  std::map<ReplicaStreamId, LinePtr> lines_;
  bool stopped_ = false;
};

}  // namespace millrace::node
