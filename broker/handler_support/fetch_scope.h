#pragma once

#include <string>
#include <vector>

#include "broker/fetch/session_cache.h"
#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/fetch.h"

/// Determines the partitions that a Fetch request reads, from the request or its fetch session.
namespace millrace::broker {

/// One partition of a Fetch request. The response is filled in the order of the slots.
struct FetchSlot {
  SessionPartition asked;
  TopicPartitionId id;     // zero topic id: there is no such partition
  std::string topic_name;  // empty when it is not known
  kafka::KafkaError refusal = kafka::KafkaError::kNone;
  NodeId nearer = kNoNode;  // the preferred read replica, in the client's rack
};

struct FetchScope {
  kafka::KafkaError error = kafka::KafkaError::kNone;  // of the whole request
  std::int32_t session_id = 0;                         // 0: none
  bool is_incremental = false;                         // omit unchanged partitions
  std::vector<FetchSlot> slots;
};

/// Applies fetch from follower (KIP-392) for a consumer in `rack`. If replica.selector.class is
/// RackAwareReplicaSelector, the leader sets each slot's `nearer` to an in-sync replica in that
/// rack. A follower outside the ISR rejects the partition with NOT_LEADER_OR_FOLLOWER, so that the
/// client returns to the leader. The selector is off by default, because librdkafka keeps fetching
/// from a dead replica for minutes.
void choose_replicas(HandlerContext& context, const Call& call, const std::string& rack,
                     FetchScope& scope);

/// Opens, continues or closes the request's fetch session. Returns the partitions to read, each
/// with an error if it does not exist or the client may not read it.
FetchScope resolve_fetch_scope(HandlerContext& context, const Call& call,
                               const kafka::FetchRequest& request);

}  // namespace millrace::broker
