#pragma once

#include <limits>
#include <map>
#include <string>
#include <vector>

#include "base/settings/settings.h"
#include "base/settings/throttled_replicas.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

/// The lowest of the limits for one node's catch-up replication that applies to a replica.
struct ReplicationLimit {
  double bytes_per_second = std::numeric_limits<double>::infinity();
  std::string_view origin{};  // the name of the setting or the option; empty: there is no limit

  [[nodiscard]] bool exists() const { return !origin.empty(); }
};

/// A replica outside the ISR to which a limit applies.
struct ThrottledReplica {
  TopicPartitionId id;
  NodeId leader;
  NodeId follower;
  ReplicationLimit sending{};
  ReplicationLimit receiving{};

  /// Names the lower limit and its origin.
  [[nodiscard]] std::string describe_limit() const;
};

/// Finds the replicas that Kafka's settings (KIP-73) or the throttle of a reassignment hold back.
class ReplicaThrottles {
 public:
  /// `node_settings` outlives this object.
  explicit ReplicaThrottles(const Settings& node_settings) : node_settings_(node_settings) {}

  /// To be called for each topic that has changed.
  void update(const controller::TopicChange& change);
  [[nodiscard]] std::vector<ThrottledReplica> find(const controller::MetadataImage& image) const;
  /// The same without earlier updates; it looks at every partition.
  static std::vector<ThrottledReplica> find_all(const controller::MetadataImage& image,
                                                const Settings& node_settings);

 private:
  struct TopicThrottles {
    ThrottledReplicas leaders;
    ThrottledReplicas followers;
  };
  using Limits = std::map<NodeId, ReplicationLimit>;

  [[nodiscard]] Limits limits_of(const controller::MetadataImage& image,
                                 std::string_view name) const;

  const Settings& node_settings_;
  std::map<TopicId, TopicThrottles> topics_;  // only those with a throttle
};

/// Says which followers of `leader` are held back, without naming topics; empty if none is.
std::string describe_throttles(const std::vector<ThrottledReplica>& replicas, NodeId leader);

}  // namespace millrace::broker
