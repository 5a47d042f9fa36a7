#pragma once

#include "broker/fetch/fetch_session.h"
#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// Where the sender of a Fetch request is, and whether it may read from followers (KIP-392).
struct ConsumerLocation {
  /// Its client.rack if a node has that, or else that of its subnet; empty if unknown.
  std::string rack;
  bool has_client_rack = false;
  bool supports_read_replicas = false;   // by the version of its request
  bool is_known_client = false;          // see recovers_from_lost_follower()
  bool is_safe_to_redirect = false;      // it is known, and cannot miss a promoted follower here
  bool may_be_redirected = false;        // by a leader in another rack
  bool is_redirected_unasked = false;    // but not because of its client.rack and the selector
  bool needs_disconnect = false;         // see stays_with_rejecting_follower()
  bool can_miss_promotion = false;       // see can_miss_promoted_follower()
  bool gets_hint_without_error = false;  // see respond_to_old_epoch()

  /// Does not depend on this node's millrace.client.racks, which may differ from the leader's.
  [[nodiscard]] bool may_read_follower() const { return has_client_rack || is_known_client; }
};

ConsumerLocation locate_consumer(HandlerContext& context, const Call& call,
                                 const std::string& client_rack, const FetchSession& session);

/// A leader sets the slot's `nearer` to an in-sync replica in the consumer's rack. A follower
/// that is demoted or outside the ISR rejects the partition with NOT_LEADER_OR_FOLLOWER, so that
/// the consumer returns to the leader.
void choose_replica(const MetadataView& metadata, const Call& call,
                    const ConsumerLocation& consumer, FetchSlot& slot);

/// Whether this node, which a consumer with the current leader epoch knows as a follower, has
/// rejected the partition.
[[nodiscard]] bool is_rejected_by_follower(const MetadataView& metadata, const FetchSlot& slot,
                                           kafka::KafkaError error);

/// What a consumer that can miss a promoted follower gets for an error of one partition.
enum class OldEpochResponse { kErrorAndHint, kHintOnly, kEmpty };

/// If this node leads the partition in a newer epoch than the consumer knows, the consumer first
/// gets only the leader hint, so that it stays here. It then has kLeaderHintTime to apply the hint
/// before it gets the error. The slot keeps that state.
[[nodiscard]] OldEpochResponse respond_to_old_epoch(const MetadataView& metadata, FetchSlot& slot,
                                                    kafka::KafkaError error, MonotonicTime now);

/// Returns the leader if a rejected consumer should get it as its preferred read replica, and
/// otherwise kNoNode. Requires: is_rejected_by_follower().
[[nodiscard]] NodeId leader_to_return_to(const MetadataView& metadata, const FetchSlot& slot);

}  // namespace millrace::broker
