#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "broker/metadata_view.h"
#include "broker/requests/call.h"
#include "proto/kafka/errors/kafka_error.h"

/// Returns whether a response with this error should name the current leader and its endpoint
/// (KIP-951), which saves the client a Metadata request.
namespace millrace::broker {

inline bool deserves_leader_hint(kafka::KafkaError error) {
  return error == kafka::KafkaError::kNotLeaderOrFollower ||
         error == kafka::KafkaError::kFencedLeaderEpoch;
}

/// Returns whether `error` means that this node lacks the lease or is stepping down, and so may not
/// know the partition's new leader. The handler then closes the connection, if
/// may_reach_new_leader().
inline bool has_to_ask_elsewhere(const MetadataView& metadata, const TopicPartitionId& id,
                                 kafka::KafkaError error) {
  const controller::Partition* const state = metadata.image().partition(id);
  if (error != kafka::KafkaError::kNotLeaderOrFollower || state == nullptr) return false;
  // Only the partition knows of proposed ISR members, which may lead too.
  return metadata.may_be_replaced(*state) ||
         (metadata.lease().is_expired && state->leader == metadata.self());
}
inline constexpr const char* kAskElsewhere =
    "this node is cut off from other nodes or has a slow disk, and another one may lead the "
    "partition by now";

/// The first version of an API whose response carries the current leader, and the first version
/// whose response carries the node endpoints (KIP-951).
struct HintVersions {
  std::int16_t leader;
  std::int16_t endpoints;
};
inline constexpr HintVersions kProduceHints{10, 10};
inline constexpr HintVersions kFetchHints{12, 16};

/// Fills a partition's current_leader, and adds the leader's endpoint to `endpoints` once. This is
/// a template because Produce and Fetch responses have the same fields in different types.
template <class PartitionAnswer, class NodeEndpoint>
void set_current_leader(const MetadataView& metadata, const Call& call, HintVersions versions,
                        const TopicPartitionId& id, PartitionAnswer& answer,
                        std::vector<NodeEndpoint>& endpoints) {
  if (call.version < versions.leader) return;
  const controller::Partition* const state = metadata.image().partition(id);
  // A hint without a leader tells a client nothing, and librdkafka crashes on one in a Fetch
  // response that also has a hint with a leader.
  if (state == nullptr || state->leader == kNoNode) return;
  answer.current_leader.leader_id = state->leader;
  answer.current_leader.leader_epoch = state->leader_epoch;
  const controller::Endpoint* const at = metadata.endpoint(state->leader, call.context.listener);
  const bool is_listed = std::any_of(endpoints.begin(), endpoints.end(),
                                     [&](const auto& one) { return one.node_id == state->leader; });
  if (at == nullptr || is_listed || call.version < versions.endpoints) return;
  NodeEndpoint& endpoint = endpoints.emplace_back();
  endpoint.node_id = state->leader;
  endpoint.host = at->host;
  endpoint.port = at->port;
  const std::string& rack = metadata.image().broker(state->leader)->rack;
  if (!rack.empty()) endpoint.rack = rack;
}

/// Calls set_current_leader() if the partition's error deserves it.
template <class PartitionAnswer, class NodeEndpoint>
void add_leader_hint(const MetadataView& metadata, const Call& call, HintVersions versions,
                     const TopicPartitionId& id, PartitionAnswer& answer,
                     std::vector<NodeEndpoint>& endpoints) {
  if (deserves_leader_hint(answer.error_code))
    set_current_leader(metadata, call, versions, id, answer, endpoints);
}

}  // namespace millrace::broker
