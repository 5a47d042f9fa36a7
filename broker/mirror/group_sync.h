#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/groups/group_requests.h"
#include "broker/groups/messages.h"
#include "broker/mirror/mirror_stats.h"
#include "broker/mirror/name_patterns.h"
#include "broker/mirror/source_client.h"
#include "broker/mirror/source_groups.h"

namespace millrace::broker {

/// Return the commands that create __consumer_offsets and __share_group_state.
struct GroupTopicCommands {
  controller::CreateTopics (*offsets)(const MetadataView&);
  controller::CreateTopics (*share_state)(const MetadataView&);
};

/// Periodically copies the offsets, and of share groups also the settings, of the groups that this
/// node coordinates from the source of one mirror. A round reads the offsets at the source, then
/// the high watermarks here, and then passes the offsets to the coordinators. Owned by the
/// MirrorHost of the node's first shard.
///
/// Invariant: a copied offset is never above the high watermark of its partition, nor above the end
/// of the copies in a promoted one.
class GroupSync {
 public:
  /// What earlier rounds have seen of a group at the source.
  struct History {
    std::uint32_t offsets_checksum = 0;
    bool runs_at_source = false;  // see CopyOffsets
  };

  /// `history`, by group, outlives this object, so that a pause or a change of the mirror forgets
  /// nothing.
  GroupSync(MirrorContext& context, const std::string& name, const controller::Mirror& mirror,
            GroupTopicCommands group_topics, std::map<std::string, History>& history);

  void on_tick();
  void on_high_watermark(const TopicPartitionId& id, Offset high_watermark);
  void add_stats(MirrorStats& stats) const;

 private:
  enum class Phase : std::uint8_t { kPausing, kReadingSource, kReadingHighWatermarks, kStoring };
  void begin_round();
  void on_topics(const kafka::MetadataResponse& response, bool lists_all);
  bool is_wanted(const std::string& group);
  void compare_topics();
  void request_high_watermarks();
  CopyOffsets limited_offsets(SourceGroup& group) const;
  bool may_store_share_group(GroupCopyStats& stats);
  void store(SourceGroup& group);
  void on_stored(SourceGroup& group, const OffsetErrors& result);
  void copy_settings(const SourceGroup& group, const SettingMap& settings);
  void alter_setting(const std::string& group, const controller::ConfigChange& change);
  void end_round();

  [[nodiscard]] bool reads_promoted_topic(const SourceGroup& group) const;
  /// Returns the group's partition of __consumer_offsets, if this node leads it.
  [[nodiscard]] std::optional<TopicPartitionId> local_coordinator_of(
      const std::string& group) const;
  /// The highest offset that may be copied, or nothing if it is unknown.
  [[nodiscard]] std::optional<Offset> limit_of(const TopicPartitionId& id) const;

  MirrorContext& context_;
  const std::string name_;
  const NamePatterns patterns_;
  const GroupTopicCommands group_topics_;
  InternalRequests requests_{context_};
  SourceClient client_;
  std::map<TopicPartitionId, Offset> high_watermarks_;
  std::set<std::string> all_topics_;  // of the source
  MonotonicTime next_topic_listing_;
  std::map<std::string, History>& history_;

  // The current round.
  Phase phase_ = Phase::kPausing;
  MonotonicTime phase_end_;
  std::size_t in_flight_ = 0;
  Offset round_metadata_end_ = kNoOffset;
  bool lacks_offsets_topic_ = false;
  bool lacks_share_topic_ = false;
  /// The topics whose offsets at the source refer to the copied records, with their ids here.
  std::map<std::string, TopicId> topics_;
  std::unique_ptr<SourceGroups> source_;  // null until the source has sent its metadata
  std::vector<std::string> found_problems_;

  // The last complete round.
  std::vector<GroupCopyStats> results_;
  std::vector<std::string> problems_;
  std::vector<std::string> warnings_;
  Offset results_metadata_end_ = kNoOffset;
};

}  // namespace millrace::broker
