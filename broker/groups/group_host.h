#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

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
/// and this node leads. Reads a partition before its groups are answered for, and stores what they
/// want stored. To the partitions it is one more client, by the same messages.
///
/// Story of a change of leader: the new leader asks for the end of what is committed, which it
/// knows when everything that earlier leaders left is committed; takes what its node's store has,
/// reads the rest of the log up to there; then answers.
/// Until then clients are told that the coordinator loads.
class GroupHost {
 public:
  GroupHost(ShardIndex self, std::size_t shard_count, const GroupConfig& config, Random random)
      : self_(self), shard_count_(shard_count), config_(config), random_(random), archive_(self) {}

  void begin(Now now) { now_ = now; }
  void on_metadata(const MetadataView& metadata, NodeId self);

  /// See ReplicaSurroundings.
  void set_isolated(bool is_isolated) { is_isolated_ = is_isolated; }

  void on_ask(const GroupAsk& ask);
  void on_ask(const ListGroupsAsk& ask);

  /// Whether an answer with this token is for the host, not for a request.
  [[nodiscard]] static bool is_own(std::uint64_t token) {
    return (token & kTokens) != 0 || GroupArchive::is_own(token);
  }
  void on(const OffsetAnswer& answer);
  void on(const FetchAnswer& answer);
  void on(const AppendAnswer& answer);
  void on(const GroupStoreDone& done);
  void on(const LagAnswer& answer);
  void on_tick();

  std::vector<std::pair<ShardIndex, ShardMessage>> take_messages();
  std::vector<GroupStoreJob> take_jobs();
  /// For the leaders of partitions, on this node or others.
  std::vector<std::pair<NodeId, ReplicaMessage>> take_for_leaders() {
    return std::exchange(for_leaders_, {});
  }
  std::vector<GroupRebalance> take_rebalances() { return std::exchange(rebalances_, {}); }
  [[nodiscard]] std::vector<GroupStats> stats() const;
  [[nodiscard]] std::size_t group_count() const;
  /// Since the start.
  [[nodiscard]] std::uint64_t rebalance_count() const { return rebalance_count_; }
  [[nodiscard]] std::string describe() const;

 private:
  static constexpr std::uint64_t kTokens = std::uint64_t{1} << 62;

  /// One partition that this node leads, in one leader epoch.
  struct Led {
    LeaderEpoch epoch;
    std::unique_ptr<GroupCoordinator> groups;
    bool is_loaded = false;
    StoredEnd read;                          // what the groups have of the log
    bool fits_log = true;                    // it is of this log, and not of another one
    Offset purged_end{0};                    // of the log when it was read from its start
    std::optional<Offset> end;               // committed when the reading began
    std::optional<MonotonicTime> ask_again;  // after an error
    MonotonicTime next_expiry;               // when old offsets are looked for
    LagTracker lags;
    MonotonicTime next_lags;
  };
  /// What was asked of a partition.
  struct Asked {
    TopicPartitionId id;
    LeaderEpoch epoch;
    std::uint64_t append = 0;
    /// When the question is whether these can be forgotten: they are of partition `about`.
    TopicPartitionId about{};
    std::vector<OldOffset> old{};
  };

  /// Whether another node may coordinate the groups of this partition by now.
  [[nodiscard]] bool may_be_replaced(const TopicPartitionId& id) const;
  Asker ask_about(const TopicPartitionId& id, const Led& led, std::uint64_t append = 0);
  /// Null when it is of an earlier leadership.
  Led* led_by(std::uint64_t token, Asked& asked);
  void ask_end(const TopicPartitionId& id, Led& led);
  void read_on(const TopicPartitionId& id, Led& led);
  void begin_anew(Led& led, Offset from);
  void resign(const TopicPartitionId& id, Led& led);
  /// Passes on what the groups of a partition want done.
  void pass_on_actions(const TopicPartitionId& id, Led& led);
  void append(const TopicPartitionId& id, const Led& led, const GroupActions::Append& append);
  void tell_progress();
  void notice_deleted_topics(const controller::ImagePtr& image);

  // group_host_lag.cc
  void ask_for_lags();
  void ask_for_lags(Led& led);

  // group_host_expiry.cc
  [[nodiscard]] GroupCoordinator::IsTopicThere is_topic_there() const;
  void look_for_old_offsets(const TopicPartitionId& id, Led& led);
  Asker ask_about_old(const TopicPartitionId& id, const Led& led, const TopicPartitionId& about,
                      std::vector<OldOffset> old);
  void forget_if_read(const Asked& asked, Led& led, const OffsetAnswer& end);
  void forget_if_deleted(const Asked& asked, Led& led, const FetchedPart& part);

  const ShardIndex self_;
  const std::size_t shard_count_;
  const GroupConfig config_;
  Random random_;
  Now now_{};
  std::map<TopicPartitionId, Led> led_;
  std::map<std::uint64_t, Asked> asked_;
  std::uint64_t last_token_ = 0;
  controller::ImagePtr image_;  // seen last, to notice which topics go
  std::vector<std::pair<ShardIndex, ShardMessage>> messages_;
  std::vector<GroupStoreJob> jobs_;
  GroupArchive archive_;
  NodeId node_ = kNoNode;
  bool is_isolated_ = false;
  MonotonicTime next_news_;
  std::vector<std::pair<NodeId, ReplicaMessage>> for_leaders_;
  std::vector<GroupRebalance> rebalances_;
  std::uint64_t rebalance_count_ = 0;
};

}  // namespace millrace::broker
