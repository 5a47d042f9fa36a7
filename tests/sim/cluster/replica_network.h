#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/random.h"
#include "broker/replication/messages.h"
#include "node/peer/peer_status.h"
#include "tests/sim/cluster/scheduler.h"

namespace millrace::sim {

/// Simulates the replication streams between brokers, with the guarantees that
/// broker/replication/messages.h requires. A follower opens one stream to each leader. Messages
/// arrive in order, or else the stream is lost and each end is notified after its own delay. Links
/// can be cut in one direction.
///
/// Owner: the SimCluster.
class ReplicaNetwork {
 public:
  /// One end of a stream, as the shards of a process know it. Stream numbers are never used twice.
  struct End {
    NodeId peer;
    bool is_leader = false;  // whether the peer is the leader's side
    friend auto operator<=>(const End&, const End&) = default;
  };
  /// A broker process on the network.
  class Process {
   public:
    virtual ~Process() = default;
    /// Runs `task` at `when`, or later if the process is paused. Drops it if the process has ended.
    virtual void post(MonotonicTime when, Scheduler::Task task) = 0;
    /// `stream` is 0 if the stream was lost.
    virtual void on_stream(const End& end, std::uint64_t stream) = 0;
    virtual void on_message(NodeId from, broker::ReplicaMessage message) = 0;
    virtual void on_status(NodeId from, IncarnationId incarnation,
                           const node::PeerStatus& status) = 0;
  };

  ReplicaNetwork(Scheduler& scheduler, Random random) : scheduler_(scheduler), random_(random) {}

  void join(NodeId node, Process& process) { processes_[node] = &process; }
  /// Removes the node. Its peers notice at once if `is_noticed`, otherwise after a timeout.
  void leave(NodeId node, bool is_noticed);

  /// Tries to open a stream from the follower to the leader, unless one exists.
  void connect(NodeId follower, NodeId leader);
  /// Drops the message if `stream` no longer exists.
  void send(NodeId from, NodeId to, std::uint64_t stream, broker::ReplicaMessage message);

  void send_status(NodeId from, IncarnationId incarnation, NodeId to,
                   const node::PeerStatus& status);

  void cut(NodeId from, NodeId to);
  /// A latency spike: no message on this link arrives before `until`.
  void hold(NodeId from, NodeId to, MonotonicTime until) { held_until_[{from, to}] = until; }
  /// Whether a message that is sent now arrives without such a delay.
  [[nodiscard]] bool delivers(NodeId from, NodeId to) const {
    return !cuts_.contains({from, to}) && departure(from, to) == scheduler_.now();
  }
  void heal() { cuts_.clear(); }
  [[nodiscard]] bool connects(NodeId a, NodeId b) const {
    return !cuts_.contains({a, b}) && !cuts_.contains({b, a});
  }
  /// Calls `tell` for every message that is sent, lost or delivered.
  void trace(std::function<void(const std::string&)> tell) { trace_ = std::move(tell); }
  /// The longest time that a message takes.
  void set_delay(Duration most) { delay_max_ = most; }

 private:
  struct Side {
    NodeId node;
    bool is_up = false;      // as this side knows
    bool is_doomed = false;  // this side will be notified that the stream is lost
    bool is_deaf = false;    // a message to this side was lost, so no later one arrives
    InOrder arrivals;
  };
  struct Stream {
    std::uint64_t number;
    Side follower;
    Side leader;
  };
  using StreamPtr = std::shared_ptr<Stream>;

  [[nodiscard]] MonotonicTime departure(NodeId from, NodeId to) const;
  void tell(const StreamPtr& stream, Side Stream::* side, bool is_up, Duration delay);
  void lose(const StreamPtr& stream, Duration most);
  void say(std::string_view what, NodeId from, NodeId to, const broker::ReplicaMessage& message);
  Duration delay() { return Duration(random_.between(20'000, delay_max_.count())); }

  Scheduler& scheduler_;
  Random random_;
  Duration delay_max_ = std::chrono::milliseconds(1);
  std::map<NodeId, Process*> processes_;
  std::map<std::pair<NodeId, NodeId>, StreamPtr> streams_;  // by follower and leader
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::map<std::pair<NodeId, NodeId>, MonotonicTime> held_until_;
  std::uint64_t last_number_ = 0;
  std::function<void(const std::string&)> trace_;
};

}  // namespace millrace::sim
