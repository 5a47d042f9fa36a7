#include "broker/handler_support/read_replicas.h"

#include "broker/handler_support/leader_hints.h"
#include "broker/known_clients.h"
#include "broker/limits.h"
#include "controller/metadata/broker_flags.h"
#include "controller/metadata/image.h"

namespace millrace::broker {
namespace {

/// Returns the preferred read replica for a consumer in `rack`: an in-sync replica in that rack
/// with an endpoint for the consumer's listener. Returns kNoNode if there is no such replica, or if
/// the leader itself is in the rack.
NodeId replica_in_rack(const MetadataView& metadata, const Call& call, const std::string& rack,
                       const controller::Partition& state) {
  const auto is_there = [&](NodeId id) {
    const auto* broker = metadata.image().broker(id);
    return broker != nullptr && broker->rack == rack;
  };
  if (is_there(state.leader)) return kNoNode;
  for (const NodeId id : state.isr) {
    if (is_there(id) && !controller::is_demoted(metadata.image(), id) &&
        metadata.endpoint(id, call.context.listener) != nullptr)
      return id;
  }
  return kNoNode;
}

}  // namespace

ConsumerLocation locate_consumer(HandlerContext& context, const Call& call,
                                 const std::string& client_rack, const FetchSession& session) {
  constexpr std::int16_t kFirstWithReadReplica = 11;
  const Racks& racks = context.metadata().racks();
  const auto& [name, version] = context.clients().software(call.id.connection);
  ConsumerLocation consumer{client_rack, !client_rack.empty(),
                            call.version >= kFirstWithReadReplica};
  const bool is_rack_of_node = racks.of_nodes.contains(client_rack);
  if (!is_rack_of_node) {
    const auto of_subnet = rack_of_address(racks.of_clients, call.context.client_host);
    if (!of_subnet.empty()) consumer.rack = of_subnet;
  }
  consumer.is_known_client =
      consumer.supports_read_replicas && recovers_from_lost_follower(name, version);
  consumer.can_miss_promotion = consumer.may_read_follower() && can_miss_promoted_follower(name);
  // librdkafka ignores a hint without endpoints. Only a session that is kept can limit the time.
  const bool takes_hint = consumer.can_miss_promotion && call.version >= kFetchHints.endpoints &&
                          context.fetch_sessions().is_kept(session);
  consumer.is_safe_to_redirect =
      consumer.is_known_client && (!consumer.can_miss_promotion || takes_hint);
  consumer.may_be_redirected =
      (is_rack_of_node && racks.has_selector) ||
      (consumer.is_safe_to_redirect && racks.redirects_known_clients && !consumer.rack.empty());
  consumer.is_redirected_unasked =
      consumer.may_be_redirected && !(is_rack_of_node && racks.has_selector);
  consumer.needs_disconnect = consumer.may_read_follower() && stays_with_rejecting_follower(name);
  consumer.gets_hint_without_error = takes_hint && consumer.may_be_redirected;
  return consumer;
}

void choose_replica(const MetadataView& metadata, const Call& call,
                    const ConsumerLocation& consumer, FetchSlot& slot) {
  if (!consumer.may_read_follower() || slot.refusal != kafka::KafkaError::kNone) return;
  const NodeId self = metadata.self();
  const auto* state = metadata.image().partition(slot.id);
  if (state == nullptr) return;
  if (state->leader == self) {
    if (consumer.may_be_redirected)
      slot.nearer = replica_in_rack(metadata, call, consumer.rack, *state);
    return;
  }
  // Without a leader epoch, the consumer may take this node for the leader.
  const bool is_intended =
      !consumer.rack.empty() || slot.position.current_leader_epoch != kNoLeaderEpoch;
  if (!is_intended || !controller::contains(state->isr, self) ||
      metadata.lease().doubts(state->leader) || controller::is_demoted(metadata.image(), self))
    slot.refusal = kafka::KafkaError::kNotLeaderOrFollower;
}

bool is_rejected_by_follower(const MetadataView& metadata, const FetchSlot& slot,
                             kafka::KafkaError error) {
  if (error != kafka::KafkaError::kNotLeaderOrFollower) return false;
  const auto* const state = metadata.image().partition(slot.id);
  return state != nullptr && state->leader != metadata.self() &&
         state->leader_epoch == slot.position.current_leader_epoch;
}

OldEpochResponse respond_to_old_epoch(const MetadataView& metadata, FetchSlot& slot,
                                      kafka::KafkaError error, MonotonicTime now) {
  const auto* const state = metadata.image().partition(slot.id);
  const LeaderEpoch known = slot.position.current_leader_epoch;
  if (!deserves_leader_hint(error) || state == nullptr || state->leader != metadata.self() ||
      known == kNoLeaderEpoch || known >= state->leader_epoch ||
      has_to_ask_elsewhere(metadata, slot.id, error))
    return OldEpochResponse::kErrorAndHint;
  if (std::exchange(slot.hinted_for, known) != known) {
    slot.hinted_at = now;
    return OldEpochResponse::kHintOnly;
  }
  return now - slot.hinted_at < kLeaderHintTime ? OldEpochResponse::kEmpty
                                                : OldEpochResponse::kErrorAndHint;
}

NodeId leader_to_return_to(const MetadataView& metadata, const FetchSlot& slot) {
  const NodeId leader = metadata.image().partition(slot.id)->leader;
  // After a redirect the consumer does not refresh its metadata, as it does after the error alone.
  return metadata.lease().is_expired ? kNoNode : leader;
}

}  // namespace millrace::broker
