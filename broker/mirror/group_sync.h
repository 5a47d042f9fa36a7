#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/groups/messages.h"
#include "broker/mirror/mirror_stats.h"
#include "broker/mirror/name_patterns.h"
#include "broker/mirror/source_client.h"
#include "proto/kafka/messages/list_groups.h"
#include "proto/kafka/messages/offset_fetch.h"

namespace millrace::broker {

/// Returns the command that creates __consumer_offsets.
using OffsetsTopicCommand = controller::CreateTopics (*)(const MetadataView&);

/// Periodically copies the committed offsets of the groups that this node coordinates from the
/// source of one mirror. A round reads the offsets at the source, then the high watermarks here,
/// and then passes the offsets to the coordinators. Owned by the MirrorHost of the node's first
/// shard.
///
/// Invariant: a copied offset is never above the high watermark of its partition, nor above the end
/// of the copies in a promoted one.
class GroupSync {
 public:
  GroupSync(MirrorContext& context, const std::string& name, const controller::Mirror& mirror,
            OffsetsTopicCommand offsets_topic);

  void on_tick();
  void on_high_watermark(const TopicPartitionId& id, Offset high_watermark);
  void add_stats(MirrorStats& stats) const;

 private:
  enum class Phase : std::uint8_t { kPausing, kReadingSource, kReadingHighWatermarks, kStoring };
  struct SourceOffset {
    TopicPartitionId id;  // here
    Offset offset;
    std::string metadata;
  };
  struct SourceGroup {
    GroupCopyStats stats;
    std::vector<SourceOffset> offsets{};
  };

  void begin_round();
  void on_topics(const kafka::MetadataResponse& response);
  void list_groups(const HostPort& broker);
  void on_groups(const HostPort& broker, const kafka::ListGroupsResponse& response);
  void fetch_offsets(const HostPort& broker, const std::string& group, bool requires_stable);
  void on_offsets(const std::string& group_id, const kafka::OffsetFetchResponse& response);
  void request_high_watermarks();
  void store(SourceGroup& group);
  void end_round();

  /// Returns the group's partition of __consumer_offsets, if this node leads it.
  [[nodiscard]] std::optional<TopicPartitionId> local_coordinator_of(
      const std::string& group) const;
  /// The highest offset that may be copied, or nothing if it is unknown.
  [[nodiscard]] std::optional<Offset> limit_of(const TopicPartitionId& id) const;
  /// Counts a request to the source, and returns a callback that calls `handle` if it succeeds.
  template <class Response, class Handle>
  std::function<void(Result<Response>)> counted(Handle handle);
  void add_problem(std::string problem);

  MirrorContext& context_;
  const std::string name_;
  const NamePatterns patterns_;
  const OffsetsTopicCommand offsets_topic_;
  InternalRequests requests_{context_};
  SourceClient client_;
  std::map<TopicPartitionId, Offset> high_watermarks_;

  // The current round.
  Phase phase_ = Phase::kPausing;
  MonotonicTime phase_end_;
  std::size_t in_flight_ = 0;
  Offset round_metadata_end_ = kNoOffset;
  bool lacks_offsets_topic_ = false;
  std::set<std::string> topics_;  // whose offsets at the source refer to the copied records
  std::map<std::string, SourceGroup> groups_;
  std::vector<std::string> found_problems_;

  // The last complete round.
  std::vector<GroupCopyStats> results_;
  std::vector<std::string> problems_;
  Offset results_metadata_end_ = kNoOffset;
};

}  // namespace millrace::broker
