#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/coordination/coordinator_runtime.h"
#include "broker/groups/active_group_coordinator.h"
#include "broker/groups/group_store_updater.h"
#include "broker/groups/messages.h"

namespace millrace::broker {

/// Hosts the group coordinators of one shard. The host routes requests to the coordinators of the
/// shard's partitions of __consumer_offsets, and keeps the node's group store up to date. Owned by
/// the Shard.
class GroupHost {
 public:
  /// `shard` outlives the host.
  explicit GroupHost(ShardContext& shard);

  /// To be called before every event, so that the host notices when the shard was paused.
  void begin_event();
  /// Handles a message for the shard's coordinators. Ignores responses that carry a token, because
  /// the Shard routes those to the component that sent the request.
  void on_message(GroupCoordinatorMessage&& message);
  void on_response(std::uint64_t token, AnyResponse response);
  void on_metadata();
  void on_tick();

  /// Returns whether the partition's coordinator is still loading; false for topics other than
  /// __consumer_offsets.
  [[nodiscard]] bool is_loading(const TopicPartitionId& id) const {
    return runtime_.is_loading(id);
  }
  /// Called when a transaction marker that this node appended in leader epoch `epoch` is committed.
  /// The partition may belong to any topic.
  void on_marker(const TopicPartitionId& id, LeaderEpoch epoch,
                 const kafka::TransactionMarker& marker);

  /// Returns null unless this shard has the loaded coordinator of the partition.
  [[nodiscard]] const GroupTable* groups_of(const TopicPartitionId& id) const {
    const ActiveGroupCoordinator* const coordinator = runtime_.find_loaded(id);
    return coordinator != nullptr ? &coordinator->groups() : nullptr;
  }
  [[nodiscard]] std::size_t group_count() const;
  [[nodiscard]] std::uint64_t memory_bytes() const;
  void add_counters(ShardCounters& counters) const;
  [[nodiscard]] std::vector<GroupStats> stats() const;
  [[nodiscard]] std::vector<GroupSummary> summaries() const;
  [[nodiscard]] std::optional<GroupDetails> details(const std::string& group_id) const;
  [[nodiscard]] std::string describe() const;

 private:
  void handle(const GroupCoordinatorRequest& request);
  void handle(const ShardGroupsRequest& request);
  void handle(const LagResponse& response);
  bool try_reserve_memory(const GroupCoordinatorRequest& request);
  void report_progress();
  void request_lags();

  ShardContext& shard_;
  const GroupConfig config_;
  TopicCatalog topics_;
  Random random_;
  std::uint64_t rebalance_count_ = 0;
  std::uint64_t refusal_count_ = 0;
  CoordinatorRuntime<ActiveGroupCoordinator> runtime_;
  GroupStoreUpdater store_updater_;
  MonotonicTime last_event_;
  MonotonicTime next_progress_report_;
};

}  // namespace millrace::broker
