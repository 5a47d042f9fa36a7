#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/settings/settings.h"
#include "broker/lease.h"
#include "broker/partition/hosted_partition.h"
#include "broker/racks.h"
#include "broker/recently_fenced.h"
#include "broker/shard_events.h"
#include "broker/topic_traits.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

/// Returns null if the broker has no such listener.
const controller::Endpoint* find_endpoint(const controller::Broker& broker,
                                          std::string_view listener);

/// A shard's view of the current metadata image. It provides the effective settings (the cluster's
/// dynamic settings override the node's), the traits of each topic, the brokers' endpoints by
/// listener, and this node's offline partitions. Owned by the Shard.
class MetadataView {
 public:
  /// `settings` outlives the view.
  MetadataView(NodeId self, const Settings& settings);

  /// Returns whether the settings may have changed.
  bool take(controller::ImagePtr image);
  void take_offline(const OfflineChanged& changed);

  /// Returns false until take() has received the first image.
  [[nodiscard]] bool is_there() const { return image_ != nullptr; }
  [[nodiscard]] const controller::MetadataImage& image() const { return *image_; }
  [[nodiscard]] const controller::ImagePtr& shared_image() const { return image_; }
  /// Grows with each new image and each change of the lease.
  [[nodiscard]] std::uint64_t generation() const { return generation_; }
  /// The node's settings with the cluster's dynamic ones.
  [[nodiscard]] const Settings& settings() const { return effective_; }
  /// fetch.max.bytes, without the cost of a lookup.
  [[nodiscard]] std::size_t fetch_bytes_max() const { return fetch_bytes_max_; }
  [[nodiscard]] const Racks& racks() const { return racks_; }
  /// The topics that the last take() created, changed or deleted.
  [[nodiscard]] const std::vector<controller::TopicChange>& topic_changes() const {
    return topic_changes_;
  }
  /// Valid until the next take().
  const TopicTraits& traits(const controller::Topic& topic);

  /// Returns the partitions of `shard` that the last take() may have changed, that have a log in
  /// `opened`, or whose directories may be new. Call it after each take(), always for
  /// the same shard. For `made_end`, see MetadataPublished::made_end.
  HostedPartitions hosted_by(ShardIndex shard, std::size_t shard_count, Offset made_end,
                             const std::vector<OpenedLog>& opened);

  /// Returns the broker epoch of each registered broker, and whether the broker is fenced.
  [[nodiscard]] BrokerStates broker_states() const;

  /// Returns null if the broker is unknown, is fenced, or has no such listener.
  [[nodiscard]] const controller::Endpoint* endpoint(NodeId node, std::string_view listener) const;
  /// Returns the broker to report as the controller to a client on `listener`. Every broker accepts
  /// admin requests, so this is any unfenced broker with that listener, preferably this node.
  /// Returns kNoNode if no broker qualifies.
  [[nodiscard]] NodeId controller_for(std::string_view listener) const;
  /// Returns the partition's offline replicas: those on fenced or unknown brokers, and this node's
  /// replica if a shard has reported it offline.
  [[nodiscard]] std::vector<NodeId> offline_replicas(const TopicPartitionId& id,
                                                     const controller::Partition& state) const;
  [[nodiscard]] bool is_offline_here(const TopicPartitionId& id) const;

  [[nodiscard]] RecentlyFenced& recently_fenced() { return recently_fenced_; }

  void set_disk(DiskSlowness disk) { disk_ = std::move(disk); }
  [[nodiscard]] const DiskSlowness& disk() const { return disk_; }

  void set_lease(LeaseState lease) {
    lease_ = std::move(lease);
    ++generation_;
  }
  [[nodiscard]] const LeaseState& lease() const { return lease_; }
  [[nodiscard]] NodeId self() const { return self_; }
  /// Whether this node's lease does not cover its leadership of the partition.
  [[nodiscard]] bool lacks_lease(const controller::Partition& state) const {
    return lease_.may_be_replaced(self_, state.replicas, state.isr, state.elr, state.min_isr);
  }
  /// See kStepDownTime.
  void set_stepping_down(bool is_stepping_down) { is_stepping_down_ = is_stepping_down; }
  /// Whether the image names this node as the partition's leader, but another leader may have been
  /// elected since, because this node lacks the lease or is stepping down.
  [[nodiscard]] bool may_be_replaced(const controller::Partition& state) const {
    if (state.leader != self_) return false;
    return lacks_lease(state) ||
           (is_stepping_down_ && std::cmp_greater(state.isr.size(), state.min_isr));
  }

 private:
  [[nodiscard]] std::set<TopicPartitionId> changed_partitions() const;
  void add_if_hosted(const controller::Topic& topic, PartitionIndex index, Offset made_end,
                     std::vector<HostedPartition>& to);

  const NodeId self_;
  const Settings& node_settings_;
  Settings effective_;
  std::size_t fetch_bytes_max_ = 0;
  Racks racks_;
  controller::ImagePtr image_;
  controller::ImagePtr previous_;  // which topic_changes_ points into
  std::vector<controller::TopicChange> topic_changes_;
  bool concerns_all_partitions_ = false;  // the last change
  std::set<TopicPartitionId> not_made_;   // hosted partitions that wait for their directories
  Offset made_end_;
  std::map<TopicId, TopicTraits> traits_;
  std::map<ShardIndex, std::set<TopicPartitionId>> offline_;  // by the shard that said so
  RecentlyFenced recently_fenced_;
  LeaseState lease_;
  std::uint64_t generation_ = 0;
  bool is_stepping_down_ = false;
  DiskSlowness disk_;
};

}  // namespace millrace::broker
