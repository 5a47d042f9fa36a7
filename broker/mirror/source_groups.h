#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/settings/settings.h"
#include "broker/mirror/mirror_stats.h"
#include "broker/mirror/source_client.h"
#include "proto/kafka/messages/describe_share_group_offsets.h"
#include "proto/kafka/messages/list_groups.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "proto/kafka/messages/read_share_group_state.h"

namespace millrace::broker {

/// A consumer group or share group as the source has it.
struct SourceGroup {
  struct Position {
    std::string topic;
    PartitionIndex partition;
    Offset offset;  // of a share group: its start offset
    std::string metadata{};
    friend auto operator<=>(const Position&, const Position&) = default;
  };

  GroupCopyStats stats;
  bool is_share = false;
  std::vector<Position> offsets{};
  std::optional<SettingMap> settings{};  // the own ones of a share group, if they could be read
  std::vector<std::string> inherited_settings{};  // the names of the others that the source has
};

/// Whether Kafka Streams deletes the records of a topic with this name once it has processed them.
bool is_streams_repartition_topic(std::string_view name);

/// Returns the first offset of a share-partition that is neither acknowledged nor archived.
Offset first_unfinished_offset(kafka::ReadShareGroupStateResponse::PartitionResult state);

/// Reads the groups of a source, once. Requires: the client makes no callback after this object is
/// destroyed, which holds once is_done().
class SourceGroups {
 public:
  using Filter = std::function<bool(const std::string& name)>;

  /// Requires: `client` has the source's metadata.
  SourceGroups(SourceClient& client, Filter is_wanted);

  [[nodiscard]] bool is_done() const { return in_flight_ == 0; }
  /// Returns the topics that the group needs and for which `is_copied` is false: those that it
  /// reads, its dead-letter topic, and the internal topics of a Kafka Streams application, which
  /// are found in `all_topics`.
  [[nodiscard]] std::vector<std::string> missing_topics(const SourceGroup& group,
                                                        const std::set<std::string>& all_topics,
                                                        const Filter& is_copied) const;

  std::map<std::string, SourceGroup> groups;
  std::vector<std::string> problems;
  std::vector<std::string> warnings;

 private:
  template <class Response, class Make, class Handle>
  void send(const HostPort& broker, ApiVersionRange versions, Make make, Handle handle);
  void on_groups(const HostPort& broker, const kafka::ListGroupsResponse& response);
  void fetch_offsets(const HostPort& broker, SourceGroup& group, bool requires_stable);
  void fetch_start_offsets(const HostPort& broker, SourceGroup& group);
  void fetch_share_states(SourceGroup& group,
                          const kafka::DescribeShareGroupOffsetsResponse& offsets);
  void fetch_settings(const HostPort& broker, SourceGroup& group);
  [[nodiscard]] bool is_streams_topic_of(const SourceGroup& group, const std::string& topic) const;

  SourceClient& client_;
  const Filter is_wanted_;
  std::set<std::string> listed_;  // also the groups that are not wanted
  std::size_t in_flight_ = 0;
};

}  // namespace millrace::broker
