#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "controller/metadata/command.h"

namespace millrace::node {

/// An answer that takes longer is not waited for: another node may lead by then. A third of the
/// lease.
inline constexpr Duration kAnswerPatience = std::chrono::seconds(1);
/// After this many round trips in a row whose metadata the node has not stored, as on a full disk,
/// it reports its disk as slow: its lease has expired, so other nodes have to take its leaderships.
inline constexpr int kStalledResponsesMax = 6;

/// This broker's life in the cluster after its registration: it tells the controller that it is
/// alive, asks to be unfenced when it serves and is not, and asks before it stops. Says what to
/// ask; decides by the answers alone.
///
/// Owned by the assembly; lives on the metadata loop.
class BrokerSession {
 public:
  using Done = absl::AnyInvocable<void(controller::CommandResult) &&>;
  struct Exits {
    absl::AnyInvocable<void(controller::Command, Done)> submit;
    /// Another process has registered as this broker: this one has no place any more.
    absl::AnyInvocable<void(Error)> replaced;
    /// It serves: the controller may give it partitions to lead. Told once.
    absl::AnyInvocable<void()> unfenced;
    /// Nothing depends on this process any more.
    absl::AnyInvocable<void()> may_stop;
    /// The controller has renewed the session for a request that was sent at that time.
    absl::AnyInvocable<void(MonotonicTime sent_at, Offset metadata_end)> accepted;
  };

  BrokerSession(NodeId id, IncarnationId incarnation, BrokerEpoch epoch,
                Duration heartbeat_interval, Exits exits);

  /// From now on it serves, and wants to be unfenced. `incomplete`: replicas that lack records
  /// which they had acknowledged; told with the first request that succeeds.
  void serve(std::vector<TopicPartitionId> incomplete) {
    serves_ = true;
    incomplete_ = std::move(incomplete);
  }
  /// It would stop: its leaderships shall move away first.
  void leave() { leaves_ = true; }
  /// For the next heartbeat, which is due at once when `is_slow` has changed.
  void set_disk(std::chrono::microseconds sync_time, bool is_slow);
  /// For the next heartbeat.
  void set_unreachable(std::vector<NodeId> nodes) { unreachable_ = std::move(nodes); }
  /// A new controller gets a heartbeat at once.
  void set_controller(NodeId controller);
  /// The response to the heartbeat of `sent_at` has arrived, and waits until the image reaches
  /// `metadata_end`. `peer_sync_time` is that of the response.
  void on_response_arrived(MonotonicTime sent_at, Offset metadata_end,
                           Duration peer_sync_time = Duration(0));
  /// What is due. `metadata_end`: what is applied here. At least every 50 ms.
  void tick(MonotonicTime now, Offset metadata_end);
  /// Whether the broker has been unfenced once, and its session has not ended.
  [[nodiscard]] bool is_serving() const { return was_unfenced_ && !ended_; }

 private:
  void ask(controller::Command command,
           void (BrokerSession::*on_answer)(const controller::CommandResult& result));
  void on_heartbeat(const controller::CommandResult& result);
  void on_unfenced(const controller::CommandResult& result);
  [[nodiscard]] bool is_lost(const controller::CommandResult& result);

  const NodeId id_;
  const IncarnationId incarnation_;
  const BrokerEpoch epoch_;
  const Duration heartbeat_interval_;
  Exits exits_;
  bool serves_ = false;
  std::vector<TopicPartitionId> incomplete_;
  bool leaves_ = false;
  bool ended_ = false;
  bool was_unfenced_ = false;
  bool fenced_ = true;  // as far as is known
  MonotonicTime now_;
  std::uint64_t question_ = 0;          // number of the last
  std::optional<MonotonicTime> asked_;  // when, while it is on its way
  std::optional<MonotonicTime> last_heartbeat_;
  std::uint64_t last_response_ = 0;
  NodeId controller_ = kNoNode;
  std::vector<NodeId> unreachable_;
  std::chrono::microseconds sync_time_{0};
  bool is_disk_slow_ = false;
  Offset metadata_end_{0};
  int stalled_responses_ = 0;
  MonotonicTime last_stalled_response_;
};

}  // namespace millrace::node
