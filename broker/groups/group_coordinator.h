#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/groups/classic_rebalance.h"
#include "broker/groups/consumer/consumer_writer.h"
#include "broker/groups/group.h"
#include "broker/groups/group_actions.h"
#include "broker/groups/offset_expiry.h"
#include "broker/shard_config.h"

namespace millrace::broker {

/// The groups of one partition of __consumer_offsets, while this node leads it. A core: it knows
/// the time from its caller, and its records are stored by whoever takes its appends. Owned by the
/// GroupHost.
///
/// Invariants:
///  1. What members and readers of offsets are told is committed in the partition.
///  2. A request is answered once.
class GroupCoordinator {
 public:
  /// `topics` outlives it.
  GroupCoordinator(const GroupConfig& config, TopicCatalog& topics, Random random)
      : actions_(config, random), around_{actions_, topics, find_} {}
  GroupCoordinator(const GroupCoordinator&) = delete;
  GroupCoordinator& operator=(const GroupCoordinator&) = delete;

  void begin(Now now) { actions_.now = now; }

  /// One record of the partition, in order, before on_loaded(). `producer`: in whose transaction it
  /// was written. Errors: kMalformed.
  Status replay(ByteView key, std::optional<ByteView> value, ProducerId producer = kNoProducerId);
  /// A marker is committed in the partition; before on_loaded() or after.
  void on_marker(const kafka::TransactionMarker& marker);
  /// Members that were there get a full session.
  void on_loaded();

  void on_request(const GroupReplyAddress& from, const GroupClient& client, std::int16_t version,
                  const GroupRequest& request);
  void list(const std::vector<std::string>& states,
            std::vector<kafka::ListGroupsResponse::ListedGroup>& into) const;
  /// See GroupActions::on_outcome().
  void on_outcome(std::uint64_t number, kafka::KafkaError error) {
    actions_.on_outcome(number, error);
  }

  // offset_expiry.cc
  /// Offsets that may be forgotten where nothing is left to read, kOldOffsetsMax at most.
  /// The next call goes on with the next group.
  [[nodiscard]] std::vector<OldOffset> old_offsets();
  /// Their partitions have nothing that the group has not read.
  void forget(const std::vector<OldOffset>& old);
  /// Offsets of topics that are not there any more, committed at least `age_min` ago: another part
  /// of the node may know a new topic sooner.
  using IsTopicThere = std::function<bool(const std::string& name, const TopicId& id)>;
  void forget_topics(const IsTopicThere& is_there, Duration age_min);
  /// Groups that have neither members nor offsets.
  void delete_idle_groups();
  void on_tick();
  /// The shard has not run for `pause`. Heartbeats could not be read, so that time does not count.
  void extend_deadlines(Duration pause);
  /// Another node coordinates these groups now.
  void resign();

  [[nodiscard]] GroupActions& actions() { return actions_; }
  [[nodiscard]] std::size_t group_count() const { return groups_.size(); }
  [[nodiscard]] const std::map<std::string, Group>& groups() const { return groups_; }
  void add_stats(std::vector<GroupStats>& into) const;
  /// What the group has committed for a partition; 0 when nothing.
  [[nodiscard]] Offset committed(const std::string& group, const NamedPartition& partition) const;

 private:
  Group* find(const std::string& id);
  Group& make(const std::string& id);
  void erase(const std::string& id);
  /// Returns whether the group needs further ticks.
  bool tick(Group& group);
  ClassicRebalance members_of(Group& group) { return {group, actions_, find_}; }
  /// Calls `action` with what serves classic requests in this group.
  template <class Action>
  auto with_classic_members(Group& group, Action action);

  void handle(const GroupReplyAddress& from, const GroupClient& client, std::int16_t version,
              const kafka::JoinGroupRequest& request);
  void handle(const GroupReplyAddress& from, std::int16_t version,
              const kafka::SyncGroupRequest& request);
  void handle(const GroupReplyAddress& from, const kafka::HeartbeatRequest& request);
  void handle(const GroupReplyAddress& from, std::int16_t version,
              const kafka::LeaveGroupRequest& request);
  void handle(const GroupReplyAddress& from, const GroupClient& client, std::int16_t version,
              const DescribeGroup& request);

  // consumer_requests.cc
  void handle(const GroupReplyAddress& from, const GroupClient& client, std::int16_t version,
              const kafka::ConsumerGroupHeartbeatRequest& request);
  void handle(const GroupReplyAddress& from, const DescribeConsumerGroup& request);
  /// Makes an empty consumer group a classic one, and then handles the request.
  void handle_as_classic(Group& group, const GroupReplyAddress& from, const GroupClient& client,
                         std::int16_t version, GroupRequest request);
  void install(Group& group, std::unique_ptr<ConsumerGroup> consumers);

  // group_offsets.cc
  void handle(const GroupReplyAddress& from, std::int16_t version, const CommitOffsets& request);
  void handle(const GroupReplyAddress& from, const FetchOffsets& request);
  void handle(const GroupReplyAddress& from, const DeleteOffsets& request);
  void handle(const GroupReplyAddress& from, const DeleteGroup& request);
  [[nodiscard]] kafka::KafkaError check_commit(const CommitOffsets& request, std::int16_t version);
  using Offsets = std::vector<std::pair<NamedPartition, CommittedOffset>>;
  void end_commit(const std::string& group_id, Offsets offsets, ProducerId producer,
                  bool is_stored);
  void add_pending(Group& group, ProducerId producer, const NamedPartition& partition,
                   CommittedOffset offset);
  static std::vector<KeyedRecord> begin_deletion(Group& group,
                                                 const std::vector<NamedPartition>& partitions);
  static void end_deletion(Group& group, const std::vector<NamedPartition>& partitions,
                           bool is_committed);
  /// Requires: the group is there.
  void delete_offsets(const std::string& group_id, const std::vector<NamedPartition>& partitions,
                      GroupActions::Told told);
  void delete_group(const std::string& id, GroupActions::Told told);
  void delete_if_idle(const std::string& id);

  GroupActions actions_;
  std::map<std::string, Group> groups_;
  /// Groups that were looked up, until a tick finds that they wait for nothing. Views of their ids.
  std::map<std::string_view, Group*> ticking_;
  std::map<ProducerId, std::set<std::string>> awaiting_marker_;  // groups with pending offsets
  std::map<std::string, GroupState> restored_;                   // while the partition is read
  StoredConsumerGroups restored_consumers_;                      // likewise
  std::string next_old_group_;                                   // where old_offsets() goes on
  const ClassicRebalance::Find find_ = [this](const std::string& id) { return find(id); };
  const ConsumerSurroundings around_;
};

}  // namespace millrace::broker
