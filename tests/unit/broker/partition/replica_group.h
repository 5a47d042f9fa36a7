#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/partition/partition_host.h"
#include "storage/writer/directory_writer.h"
#include "tests/support/log_driver.h"
#include "tests/support/sim_file_system.h"

namespace millrace::broker {

inline constexpr NodeId kOne{1};
inline constexpr NodeId kTwo{2};
inline constexpr NodeId kThree{3};

/// One partition on several nodes: real hosts, logs and writers over simulated disks, in one
/// process and driven by the test. Metadata is what the test publishes; ISR changes are applied
/// as requested while `accepts_isr` is set.
class ReplicaGroup {
 public:
  explicit ReplicaGroup(std::int32_t nodes = 3, std::int32_t min_isr = 2,
                        const storage::LogConfig& config = {});

  static TopicPartitionId id() { return sim::LogDriver::id(); }

  // Metadata.
  LeaderAndIsr role;
  bool accepts_isr = true;
  /// The replicas that have reported corrupt records, and were evicted for it.
  std::vector<NodeId> damaged;
  /// Elects another leader, in a new epoch. Only nodes that are down leave the ISR.
  void elect(NodeId leader);
  void publish();
  void set_throttles(NodeId node, ThrottlePlan plan) {
    nodes_.at(node).host->begin(now_);
    nodes_.at(node).host->set_throttles(std::move(plan));
  }
  /// `is_made`: whether the node has already created the directory of a new replica.
  void publish_to(NodeId id, std::vector<OpenedLog> opened, bool is_made = true);

  // Clients.
  /// Asks the leader to append one batch of `records` copies of `value`. The response goes to
  /// `answers`.
  std::uint64_t append(const std::string& value, std::int16_t acks = -1, int records = 1);
  /// The same for a node that may not be the leader.
  std::uint64_t append_at(NodeId node, const std::string& value, std::int16_t acks = -1,
                          int records = 1);
  /// The same for any batch. `ask` may have the fields of a transaction.
  std::uint64_t append_batch(NodeId node, const SharedBytes& bytes, std::int16_t acks = -1,
                             AppendRequest ask = {});
  /// If set, the batches of append() and append_at() have these conditions.
  std::shared_ptr<const BatchConditions> conditions;
  std::map<std::uint64_t, AppendResponse> answers;
  std::uint64_t delete_records(Offset offset);
  std::map<std::uint64_t, AdvanceLogStartResponse> deletions;
  /// Fetches from the leader, or from `node`, at offset `from`. The response goes to `fetched`.
  void fetch(Offset from, NodeId node = kNoNode);
  std::vector<PartitionFetchResult> fetched;
  [[nodiscard]] bool is_acked(std::uint64_t token) const {
    return answers.contains(token) && !answers.at(token).error;
  }

  // Time, disks and links.
  /// Runs all pending work without advancing the clock.
  void settle();
  void pass(std::chrono::milliseconds time);
  /// The same without ticks, as in a process that is paused.
  void pause(std::chrono::milliseconds time) { now_.mono += time; }
  /// Ends the process; with `power_cut` what was not synced may be lost.
  void stop(NodeId node, bool power_cut);
  /// Starts the node's next incarnation on its existing disk.
  void start(NodeId node);
  /// Replaces the node's disk with an empty one. Requires: the node is down.
  void lose_disk(NodeId node);
  void set_connected(NodeId a, NodeId b, bool is_connected);
  void set_lease(NodeId node, const LeaseState& lease);
  /// The node finds its disk slow, or fast again.
  void set_disk_slow(NodeId node, bool is_slow, bool is_stepping_down);
  void set_disk_latency(NodeId node, Duration peak) {
    nodes_.at(node).host->set_disk_latency(peak);
  }
  std::set<NodeId> slow_disks;  // nodes whose writes no longer become durable
  std::set<NodeId> hung_reads;  // nodes whose disk reads do not return
  /// The disk reads of a node in `hung_reads`.
  [[nodiscard]] const std::vector<ColdJob>& hung_jobs(NodeId node) const {
    return nodes_.at(node).cold_jobs;
  }
  std::set<NodeId> slow_links;  // messages to these nodes stay in flight
  sim::SimFileSystem& disk(NodeId node) { return *nodes_.at(node).disk; }

  [[nodiscard]] Partition& partition(NodeId node) const;
  [[nodiscard]] const LocalReplica& replica(NodeId node) const { return partition(node).replica(); }
  [[nodiscard]] bool has_replica(NodeId node) const;
  /// First bytes of the values of all records in order, as the node's log has them.
  std::string values(NodeId node);
  /// The inconsistent messages that nodes have rejected.
  std::vector<InconsistentMessage> refused;
  /// Lets a test change a message in flight. Returning false drops the message.
  std::function<bool(NodeId from, NodeId to, ReplicaMessage&)> on_message =
      [](NodeId, NodeId, ReplicaMessage&) { return true; };

 private:
  struct Node {
    std::unique_ptr<sim::SimFileSystem> disk;
    std::unique_ptr<storage::DirectoryWriter> writer;
    std::unique_ptr<ShardOutput> output;
    std::unique_ptr<PartitionHost> host;  // null while the node is down
    BrokerEpoch epoch{0};
    std::optional<Offset> recorded_end;
    std::optional<Offset> log_start;
    std::vector<ColdJob> cold_jobs;
  };
  struct UnderWay {
    NodeId from;
    NodeId to;
    ReplicaMessage message;
  };

  std::unique_ptr<storage::Log> open_log(Node& node);
  bool run(NodeId id);
  bool run_disk(NodeId id);
  void carry_out(const controller::AlterPartitions& command);
  void evict_corrupt_replica(NodeId id);
  void tell_streams(NodeId id);
  [[nodiscard]] bool is_connected(NodeId a, NodeId b) const;

  const storage::LogConfig config_;
  storage::HeapMemory memory_;
  std::map<NodeId, Node> nodes_;
  std::deque<UnderWay> under_way_;
  std::set<std::pair<NodeId, NodeId>> cut_;
  Now now_{MonotonicTime(std::chrono::seconds(1'000)), TimestampMs(1'700'000'000'000)};
  std::uint64_t last_token_ = 0;
  std::int64_t last_epoch_ = 0;
};

}  // namespace millrace::broker
