#pragma once

#include "node/peer/replica_streams.h"
#include "tests/unit/node/peer/test_node.h"

namespace millrace::node {

/// The events of one stream: "connected", "lost", or a frame's text.
using StreamStory = std::vector<std::string>;

/// A node that has only its replication streams. Each such node runs on a loop of its own.
class ReplicaNode {
 public:
  explicit ReplicaNode(std::int32_t id) : ReplicaNode(id, TestNode::Wish()) {}
  ReplicaNode(std::int32_t id, const TestNode::Wish& wish);
  ~ReplicaNode() { stop(); }

  void stop();
  [[nodiscard]] NodeId id() const { return peers_.id(); }
  [[nodiscard]] Endpoint address() const { return peers_.address(); }
  [[nodiscard]] RegisteredNode registered() const { return {address(), incarnation_}; }
  /// This process, behind a relay on `port`.
  [[nodiscard]] RegisteredNode registered_at(std::uint16_t port) const {
    return {{address().host, port}, incarnation_};
  }
  [[nodiscard]] PeerCounters counters() { return peers_.peers().counters(); }

  void know(std::map<NodeId, RegisteredNode> nodes);
  void know(std::initializer_list<const ReplicaNode*> nodes);
  /// Queues the frame behind those sent earlier on that stream.
  void send(ReplicaStreamId id, const std::string& text);
  void send(ReplicaStreamId id, SharedBytes frame);

  StreamStory story(ReplicaStreamId id);
  void wait_for(ReplicaStreamId id, const StreamStory& story);
  void wait_until(const std::string& what, const std::function<bool()>& holds);
  /// The bytes received on all streams.
  std::size_t bytes_in();
  /// Waits until bytes_in() has reached `bytes`.
  void wait_for_bytes(std::size_t bytes);

 private:
  void on_loop(std::function<void()> call);
  void add(ReplicaStreamId id, std::string what);
  void send_next(ReplicaStreamId id);

  const IncarnationId incarnation_;
  Loop loop_{"replicas"};
  TestNode peers_;
  std::map<ReplicaStreamId, std::deque<SharedBytes>> waiting_;  // in tasks of the gate
  Mutex mutex_;
  CondVar changed_;
  std::map<ReplicaStreamId, StreamStory> stories_ ABSL_GUARDED_BY(mutex_);
  std::size_t bytes_in_ ABSL_GUARDED_BY(mutex_) = 0;
  std::unique_ptr<ReplicaStreams> streams_;
};

/// Gives each node the addresses of the others.
void introduce(std::initializer_list<ReplicaNode*> nodes);

}  // namespace millrace::node
