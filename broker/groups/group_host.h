#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/coordination/coordinator_logs.h"
#include "broker/groups/group_archive.h"
#include "broker/groups/group_coordinator.h"
#include "broker/groups/group_progress.h"
#include "broker/groups/lag_tracker.h"
#include "broker/messages.h"
#include "broker/metadata_view.h"

namespace millrace::broker {

inline constexpr const char* kOffsetsTopic = "__consumer_offsets";

/// The partition of __consumer_offsets that has the group: as Kafka's clients and tools work it
/// out. Requires: partitions > 0.
PartitionIndex offsets_partition_of(const std::string& group_id, std::int32_t partitions);

/// The coordinators of one shard: one for each partition of __consumer_offsets that the shard owns
/// and this node leads. A new one takes what its node's store has, and then the rest of the log.
class GroupHost final : private CoordinatorLogs::Host {
 public:
  GroupHost(ShardIndex self, std::size_t shard_count, const GroupConfig& config,
            const Authorizer* authorizer, Random random, ShardOutput& output)
      : self_(self),
        shard_count_(shard_count),
        config_(config),
        topics_(authorizer),
        random_(random),
        output_(output),
        logs_(kOffsetsTopic, self, shard_count, TokenOwner::kGroupLogs, *this, output),
        archive_(self, output) {}

  void begin(Now now);
  void on_metadata(const MetadataView& metadata, NodeId self);
  /// Gets the answers with its tokens.
  [[nodiscard]] CoordinatorLogs& logs() { return logs_; }

  void on_ask(const GroupCoordinatorRequest& ask);
  void on_ask(const ShardGroupsRequest& ask);

  /// See CoordinatorLogs::is_loading(); false for partitions of other topics.
  [[nodiscard]] bool is_loading(const TopicPartitionId& id) const { return logs_.is_loading(id); }
  /// A marker that was appended to any partition in this leader epoch is committed.
  void on_marker(const TopicPartitionId& id, LeaderEpoch epoch,
                 const kafka::TransactionMarker& marker);

  void on(const OffsetLookupResponse& answer);
  void on(const ShardFetchResponse& answer);
  void on(const GroupStoreDone& done);
  void on(const LagResponse& answer);
  void on_tick();

  [[nodiscard]] std::vector<GroupStats> stats() const;
  [[nodiscard]] std::size_t group_count() const;
  /// Since the start.
  [[nodiscard]] std::uint64_t rebalance_count() const { return rebalance_count_; }
  [[nodiscard]] std::string describe() const;

 private:
  /// One partition that this node leads, in one leader epoch.
  struct Led {
    LeaderEpoch epoch;
    std::unique_ptr<GroupCoordinator> groups;
    MonotonicTime next_expiry;  // when old offsets are looked for
    LagTracker lags;
    MonotonicTime next_lags;
  };
  /// What was asked of a partition or of the store.
  struct Asked {
    TopicPartitionId id;
    LeaderEpoch epoch;
    /// When the question is whether these can be forgotten: they are of partition `about`.
    TopicPartitionId about{};
    std::vector<OldOffset> old{};
  };

  void on_reset(const TopicPartitionId& id, LeaderEpoch epoch) override;
  void on_end_known(const TopicPartitionId& id) override;
  Status on_batch(const TopicPartitionId& id, const kafka::BatchHeader& header, ByteView batch,
                  Offset from) override;
  void on_loaded(const TopicPartitionId& id) override;
  void on_outcome(const TopicPartitionId& id, std::uint64_t number,
                  const std::optional<Error>& error) override;
  void on_resigned(const TopicPartitionId& id) override;

  /// Passes on what the groups of a partition want done.
  void pass_on_actions(const TopicPartitionId& id, Led& led);
  void tell_progress();
  void notice_deleted_topics(const MetadataView& metadata);

  // group_host_lag.cc
  void ask_for_lags();
  void ask_for_lags(Led& led);

  // group_host_expiry.cc
  [[nodiscard]] GroupCoordinator::IsTopicThere is_topic_there() const;
  void look_for_old_offsets(const TopicPartitionId& id, Led& led);
  ReplyAddress ask_about_old(const TopicPartitionId& id, const Led& led,
                             const TopicPartitionId& about, std::vector<OldOffset> old);
  void forget_if_read(const Asked& asked, Led& led, const OffsetLookupResponse& end);
  void forget_if_deleted(const Asked& asked, Led& led, const PartitionFetchResult& part);

  const ShardIndex self_;
  const std::size_t shard_count_;
  const GroupConfig config_;
  TopicCatalog topics_;
  Random random_;
  Now now_{};
  std::map<TopicPartitionId, Led> led_;
  Questions<Asked> questions_{TokenOwner::kGroups};
  controller::ImagePtr image_;
  ShardOutput& output_;
  CoordinatorLogs logs_;
  GroupArchive archive_;
  NodeId node_ = kNoNode;
  MonotonicTime next_news_;
  std::uint64_t rebalance_count_ = 0;
};

}  // namespace millrace::broker
