#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/coordination/coordinator_log.h"
#include "broker/groups/group_coordinator.h"
#include "broker/groups/group_details.h"
#include "broker/groups/lag_tracker.h"
#include "broker/groups/messages.h"
#include "broker/groups/offset_cleaner.h"

namespace millrace::broker {

/// Runs the GroupCoordinator of one partition of __consumer_offsets. It loads the groups from the
/// node's group store and the rest of the log, stores their records, sends their responses, and
/// tracks their lag. Owned by the CoordinatorRuntime, for one leader epoch.
class ActiveGroupCoordinator final : public Coordinator {
 public:
  /// The coordinator counts its rebalances in `rebalance_count`. All references outlive it.
  ActiveGroupCoordinator(ShardContext& shard, CoordinatorLog& log, const GroupConfig& config,
                         TopicCatalog& topics, Random random, std::uint64_t& rebalance_count)
      : shard_(shard),
        log_(log),
        rebalance_count_(rebalance_count),
        coordinator_(config, shard.now, topics, random),
        cleaner_(shard, log, coordinator_, lags_, [this] { flush(); }) {}

  void begin_loading() override;
  Status replay(const kafka::BatchHeader& header, ByteView batch, Offset from) override;
  void on_loaded() override;
  void on_append_done(std::uint64_t number, const std::optional<Error>& error) override;
  void on_tick() override;
  void resign() override;

  void on_request(const GroupCoordinatorRequest& request);
  /// Called when a transaction marker is committed in the coordinator's partition.
  void on_marker(const kafka::TransactionMarker& marker) {
    coordinator_.offsets().on_marker(marker);
  }
  void on_topics_deleted(const std::map<std::string, TopicId>& deleted) {
    cleaner_.on_topics_deleted(deleted);
  }
  /// Extends the groups' timeouts by `pause`, the time for which the shard was stalled and could
  /// not read heartbeats.
  void extend_deadlines(Duration pause) { coordinator_.extend_deadlines(pause); }

  /// Sends a LagRequest to the leader of each partition for which a group has an offset.
  void request_lags();
  [[nodiscard]] MonotonicTime next_lag_request() const { return next_lag_request_; }
  void on_lag(const LagResponse& response) { lags_.on_response(response, shard_.now); }

  /// An estimate: what request_lags() has last measured, and what requests may have added since.
  [[nodiscard]] std::uint64_t memory_bytes() const { return memory_bytes_; }
  void add_memory(std::uint64_t bytes) { memory_bytes_ += bytes; }

  [[nodiscard]] const GroupTable& groups() const { return coordinator_.context().groups; }
  void add_stats(std::vector<GroupStats>& into) const;
  void add_summaries(std::vector<GroupSummary>& into) const;
  /// Returns nothing if the coordinator has no such group.
  [[nodiscard]] std::optional<GroupDetails> details(const std::string& group_id) const;

 private:
  void add_lags(GroupStats& group) const;
  /// Appends the records and sends the responses that the GroupCoordinator has queued in
  /// GroupActions.
  void flush();

  ShardContext& shard_;
  CoordinatorLog& log_;
  std::uint64_t& rebalance_count_;
  GroupCoordinator coordinator_;
  LagTracker lags_;
  MonotonicTime next_lag_request_;
  std::uint64_t memory_bytes_ = 0;
  OffsetCleaner cleaner_;
};

}  // namespace millrace::broker
