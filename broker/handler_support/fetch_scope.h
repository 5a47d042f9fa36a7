#pragma once

#include <string>
#include <vector>

#include "broker/fetch/session_cache.h"
#include "broker/requests/handler_context.h"
#include "proto/kafka/messages/fetch.h"

/// Which partitions a fetch is about: those that the request names, or those of its session.
namespace millrace::broker {

/// One partition of a fetch, in the order in which it is to be filled.
struct FetchSlot {
  SessionPartition asked;
  TopicPartitionId id;     // zero topic id: there is no such partition
  std::string topic_name;  // empty when it is not known
  kafka::KafkaError refusal = kafka::KafkaError::kNone;
  NodeId nearer = kNoNode;  // the replica in the client's rack that it is to ask instead
};

struct FetchScope {
  kafka::KafkaError error = kafka::KafkaError::kNone;  // of the whole request
  std::int32_t session_id = 0;                         // 0: none
  bool is_incremental = false;                         // only news are answered
  std::vector<FetchSlot> slots;
};

/// Where replica.selector.class says so, consumers read from a replica in their own rack that is in
/// sync (KIP-392): the leader names it, and it answers by what it knows. Other followers refuse, so
/// that the client asks the leader. Not by default: librdkafka stays for minutes with a replica
/// that has died.
void choose_replicas(HandlerContext& context, const Call& call, const std::string& rack,
                     FetchScope& scope);

/// Opens, continues or closes the session as the request says, and checks each partition.
FetchScope resolve_fetch_scope(HandlerContext& context, const Call& call,
                               const kafka::FetchRequest& request);

}  // namespace millrace::broker
